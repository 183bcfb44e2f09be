// Where the auxiliary fields of a file go when its keys are distributed over other shards.

package snapshot

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// FieldPlaces returns the Fields of an rdb.Dealer for the states of a table.
func FieldPlaces(table *command.Table) map[string]rdb.FieldPlace {
	places := map[string]rdb.FieldPlace{pendingField: {KeyOf: keyOfPending}}
	for aux := range table.EachAux {
		switch {
		case aux.Field == "":
		case aux.Scope == command.PerKey:
			places[aux.Field] = rdb.FieldPlace{KeyOf: keyOfRecord}
		case aux.NewShard == command.Drained: // each shard that has it turns it into keys
			places[aux.Field] = rdb.FieldPlace{}
		default:
			places[aux.Field] = rdb.FieldPlace{Everywhere: true}
		}
	}
	return places
}

func keyOfRecord(value string) (db int, key []byte, err error) {
	err = command.EachInField(value, func(args [][]byte) (err error) {
		if len(args) < 2 {
			return command.ErrSyntax
		}
		key = args[1]
		db, err = (*command.Server)(nil).Database(args[0])
		return err
	})
	return db, key, err
}

func keyOfPending(value string) (db int, key []byte, err error) {
	n, key, _, ok := cutPending([]byte(value))
	if !ok {
		return 0, nil, fmt.Errorf("%d bytes do not hold a key", len(value))
	}
	return int(n), key, nil
}
