// The databases of a server.

package client

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Keyspace is a node's key count by database, without empty databases.
type Keyspace map[int]int64

func (l *Conn) Keyspace() (Keyspace, error) {
	text, err := l.Text("INFO", "keyspace")
	k := Keyspace{}
	for line := range strings.Lines(text) {
		var db int
		var keys int64
		if n, _ := fmt.Sscanf(line, "db%d:keys=%d", &db, &keys); n == 2 {
			k[db] = keys
		}
	}
	return k, err
}

func (k Keyspace) Total() (keys int64) {
	for _, n := range k {
		keys += n
	}
	return keys
}

// Use selects a database for subsequent requests.
func (l *Conn) Use(db int) error {
	if l.db == db {
		return nil
	}
	_, err := l.Do("SELECT", fmt.Sprint(db))
	if err == nil {
		l.db = db
	}
	return err
}

// Databases returns the databases in use, sorted.
func (k Keyspace) Databases() []int { return slices.Sorted(maps.Keys(k)) }

// Keyspace fetches a server's keyspace over a new connection.
func (o Options) Keyspace(ctx context.Context, address string) (Keyspace, error) {
	l, err := o.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	return l.Keyspace()
}

// DB returns the selected database.
func (l *Conn) DB() int { return l.db }

// TryIn is Try in a database, which the server may refuse too.
func (l *Conn) TryIn(db int, words ...string) (reply any, refused, err error) {
	if l.db != db {
		if _, refused, err = l.Try("SELECT", fmt.Sprint(db)); refused != nil || err != nil {
			return nil, refused, err
		}
		l.db = db
	}
	return l.Try(words...)
}
