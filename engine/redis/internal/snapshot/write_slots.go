// The snapshot of some slots as commands, big collections in pieces: whoever takes it is never at one for long.

package snapshot

import (
	"context"
	"io"

	"github.com/cachesrv/cachesrv/core"
)

// WriteSlots is writeCommands for some slots, without the functions. rest is called between pieces of the walk.
func (mgr *Manager) WriteSlots(ctx context.Context, w io.Writer, slots *core.Slots, rest, began func()) error {
	s := &snapshotWriter{recordWriter: mgr.recordWriter(), slots: slots, rest: rest}
	s.commands, s.pieces = true, true
	return s.run(ctx, w, began)
}

// PiecesFrom is the size in bytes from which a value is migrated in pieces.
const PiecesFrom = 64 << 10

// inPieces writes a key so if it is big enough; false: it is not, or goes in one piece.
func (w *recordWriter) inPieces(it core.Item) bool {
	return w.pieces && it.Bytes() >= PiecesFrom && w.c.WritePieces(&w.Writer, it)
}
