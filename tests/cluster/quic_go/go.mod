module octo/tests/quic-go

go 1.27

require (
	github.com/flynn/noise v1.1.0
	github.com/quic-go/quic-go v0.67.0
)

require (
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/net v0.65.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
)
