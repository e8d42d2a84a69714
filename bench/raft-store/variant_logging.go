//go:build logging

package main

import "github.com/hashicorp/go-hclog"

func init() {
	logger.SetLevel(hclog.Debug)
	logger.Debug("starting")
}
