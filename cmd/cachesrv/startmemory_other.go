//go:build !linux

// Other systems leave startup memory to the runtime.

package main

func releaseStartMemory() {}
