// The databases of a cluster's nodes.

package main

import (
	"fmt"
	"slices"
	"strings"
)

// keyspace is a node's key count by database, without empty databases.
type keyspace map[int]int64

func (l *clusterLink) keyspace() (keyspace, error) {
	text, err := l.text("INFO", "keyspace")
	k := keyspace{}
	for line := range strings.Lines(text) {
		var db int
		var keys int64
		if n, _ := fmt.Sscanf(line, "db%d:keys=%d", &db, &keys); n == 2 {
			k[db] = keys
		}
	}
	return k, err
}

// keyspaceAt fetches a node's keyspace over a new connection.
func (s *clusterView) keyspaceAt(address string) (keyspace, error) {
	l, err := s.dial(address)
	if err != nil {
		return nil, err
	}
	defer l.close()
	return l.keyspace()
}

func (k keyspace) total() (keys int64) {
	for _, n := range k {
		keys += n
	}
	return keys
}

// databasesOf returns the databases that any of the nodes uses, sorted.
func databasesOf(nodes []*clusterLink) (list []int, err error) {
	for _, l := range nodes {
		k, err := l.keyspace()
		if err != nil {
			return nil, err
		}
		for db := range k {
			if !slices.Contains(list, db) {
				list = append(list, db)
			}
		}
	}
	slices.Sort(list)
	return list, nil
}

// use selects a database for subsequent requests.
func (l *clusterLink) use(db int) error {
	if l.db == db {
		return nil
	}
	_, err := l.do("SELECT", fmt.Sprint(db))
	if err == nil {
		l.db = db
	}
	return err
}
