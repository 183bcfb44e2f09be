// Systems without sync_file_range do no incremental writeback.

//go:build !linux

package vfs

type passing struct{}

func (*passing) wrote(int, int) error { return nil }
