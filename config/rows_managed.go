// Settings that exist because ElastiCache has parameters of these names.

package config

import (
	"errors"
	"strings"
)

func managedRows() []Row {
	return []Row{
		{Name: "close-on-replica-write", Kind: Bool(), Default: "no", Engines: Redis, Live: true,
			Doc: "Close a client's connection after the `READONLY` error when it writes to a read-only replica, so that it reconnects and finds the primary."},
		{Name: "rename-commands", Kind: Text("pairs of names", checkPairs), Engines: Redis,
			Doc: "Pairs of a command and its new name, as in `flushall blocked keys listkeys`. The name `blocked` disables a command. Equivalent to `rename-command`, but available in every configuration format."},
	}
}

func checkPairs(text string) error {
	if len(strings.Fields(text))%2 != 0 {
		return errors.New("argument must be pairs of a command and its new name")
	}
	return nil
}
