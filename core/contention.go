// Contention: whether a worker may keep a shard locked for the duration of a system call.

package core

// contendedFor is how many calls of Uncontended return false after a worker had to wait for the shard.
const contendedFor = 256

// noteWait records that a worker found the shard locked.
func (sh *shard) noteWait() { sh.contended.Store(contendedFor) }

// Uncontended reports that at most one shard is locked, and that no worker has had to wait for it lately. The caller
// may then hold the lock while it sends a value, which takes several times as long as copying it. With a hot key, this
// would serialize all event loops.
func (t *Tx) Uncontended() bool {
	if t.one == nil {
		return !t.locked() && !t.alone
	}
	if t.one.contended.Load() > 0 {
		t.one.contended.Add(-1)
		return false
	}
	return true
}
