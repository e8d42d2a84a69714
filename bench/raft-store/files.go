package main

import "os"

func syncDirectory(path string) {
	directory, err := os.Open(path)
	must(err)
	must(directory.Sync())
	must(directory.Close())
}

func makeDirectory(path string) {
	must(os.MkdirAll(path, 0o755))
	syncDirectory(".")
}

func writeFile(path string, content []byte) {
	file, err := os.Create(path)
	must(err)
	_, err = file.Write(content)
	must(err)
	must(file.Sync())
	must(file.Close())
}

// replaceFile writes a file atomically. The new name is durable once its directory is synced.
func replaceFile(path string, content []byte) {
	writeFile(path+".tmp", content)
	must(os.Rename(path+".tmp", path))
}
