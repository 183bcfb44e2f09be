// Names that earlier releases exported, kept for the programs that use them.

package simdisk

import "time"

// Off cuts the power: every later operation fails.
//
// Deprecated: Use PowerCut, which also returns the disk as it is found afterwards.
func (d *Disk) Off() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.off = true
}

// SetClock sets the source of modification times, which are otherwise constant.
//
// Deprecated: The server does not depend on the modification times of a simulated disk.
func (d *Disk) SetClock(now func() time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clock = now
}
