// Settings that exist because ElastiCache has parameters of these names.

package config

import (
	"errors"
	"strings"
)

func managedRows() []Row {
	return []Row{
		{Name: "close-on-replica-write", Kind: Bool(), Default: "no", Engines: Redis, Live: true,
			Doc: "Close the connection of a client that sends a write command to a read-only replica, after the `READONLY` error, so that it connects again and finds the primary."},
		{Name: "rename-commands", Kind: Text("pairs of names", checkPairs), Engines: Redis,
			Doc: "Commands and their new names, as in `flushall blocked keys listkeys`. The name `blocked` disables a command. It does what `rename-command` does, in any syntax of configuration."},
	}
}

func checkPairs(text string) error {
	if len(strings.Fields(text))%2 != 0 {
		return errors.New("argument must be pairs of a command and its new name")
	}
	return nil
}
