//go:build linux

// The time limit for moving data.

package backups

import "time"

// TransferLimit ends an operation without progress even while data is being copied: a full sync may restart forever.
const TransferLimit = 6 * time.Hour
