// A snapshot of selected slots as commands. Large collections are split, so that no command blocks the target for long.

package snapshot

import (
	"context"
	"io"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// WriteSlots is WriteCommands for selected slots, without the definitions. rest is called between batches of the scan.
func (mgr *Manager) WriteSlots(ctx context.Context, w io.Writer, slots *core.Slots, rest, began func()) error {
	s := &snapshotWriter{recordWriter: mgr.recordWriter(), slots: slots, rest: rest}
	s.commands, s.pieces = true, true
	return s.run(ctx, w, began)
}

// beginSlots writes the state that applies to the keys that follow.
func (s *snapshotWriter) beginSlots() {
	for aux := range s.mgr.table.EachAux {
		if aux.NewShard != command.Streamed {
			continue
		}
		for _, words := range aux.Commands(s.mgr.shared) {
			s.words(words...)
		}
	}
}

// PiecesFrom is the size in bytes from which a value is migrated in pieces.
const PiecesFrom = 64 << 10

// inPieces writes a large key as several commands. It returns false if the key is small or cannot be split.
func (w *recordWriter) inPieces(it core.Item) bool {
	return w.pieces && it.Bytes() >= PiecesFrom && w.c.WritePieces(&w.Writer, it)
}
