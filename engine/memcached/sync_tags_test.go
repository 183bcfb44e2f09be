// Tags in a full sync.

package memcached

import (
	"bytes"
	"context"
	"testing"
)

// A full sync reads the value of a cold item after the writer that has handed it over has changed its tags.
func TestFullSyncKeepsTheTagsOfColdItems(t *testing.T) {
	c, _ := coldRig(t, "")
	c.sendAll("tag a shop\r\ntag b shop\r\n")
	e := c.r.e
	buffer := &syncBuffer{most: 1 << 20, pool: &new(replicas).pieces}
	snapshot, err := e.store.Snapshot(func() { buffer.begin(e) }, buffer.add)
	if err != nil {
		t.Fatal(err)
	}
	defer buffer.tags.Release()
	c.sendAll("delete a\r\nset b 0 0 1\r\n4\r\ntag b later\r\ntag c later\r\n")
	if err := snapshot.Run(context.Background()); err != nil {
		t.Fatal(err)
	}
	var sent []byte
	for piece := buffer.take(); piece != nil; piece = buffer.take() {
		sent = append(sent, piece...)
	}
	if bytes.Count(sent, []byte("shop")) != 2 || bytes.Contains(sent, []byte("later")) {
		t.Errorf("sent %q", sent)
	}
}
