package main

// mistake is set by the linker, and is empty in the correct build. README.md describes each value.
// It is never printed, so that a failure has to be explained from what the store does.
var mistake string
