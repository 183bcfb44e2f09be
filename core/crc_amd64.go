// CRC-16 with carry-less multiplication, four times as fast as the tables.

package core

import "golang.org/x/sys/cpu"

var hasCRC = cpu.X86.HasPCLMULQDQ

// crcFast is crc16 for eight bytes or more. braces reports whether they may contain a {.
//
//go:noescape
func crcFast(p []byte) (crc uint16, braces bool)
