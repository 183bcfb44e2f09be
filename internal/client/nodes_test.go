package client

import (
	"slices"
	"testing"
)

func TestReadNodes(t *testing.T) {
	const text = "aa 10.0.0.1:7000@17000,name myself,master - 0 0 3 connected 0-2 7 [9->-bb]\nbb 10.0.0.2:7000@17000 slave,fail aa 0 0 3 disconnected\n" +
		"cccccccccc :0@0 slave,fail,noaddr aa 0 0 3 disconnected\ndd fd00::1:7000@17000,six.example,shard-id=ee master - 0 0 3 connected\n"
	nodes, err := readNodes(text)
	if err != nil || len(nodes) != 4 || nodes[2].Address != "cccccccc" {
		t.Fatal(nodes, err)
	}
	if d := nodes[3]; d.Address != "[fd00::1]:7000" || d.Name != "six.example:7000" {
		t.Errorf("%+v", d)
	}
	if a := nodes[0]; !a.Primary || a.Down || a.Address != "10.0.0.1:7000" || !slices.Equal(a.Slots, []int{0, 1, 2, 7}) {
		t.Errorf("%+v", a)
	}
	if b := nodes[1]; b.Primary || !b.Down || b.PrimaryID != "aa" {
		t.Errorf("%+v", b)
	}
	for _, bad := range []string{"aa\n", "aa h:1@2 master - 0 0 3 connected 0-16384\n", "aa h:1@2 master - 0 0 3 connected x\n"} {
		if _, err := readNodes(bad); err == nil {
			t.Errorf("%q was read", bad)
		}
	}
}

func TestOnlyTheFailFlagMeansDown(t *testing.T) {
	for flags, want := range map[string]bool{"master,fail": true, "slave,fail,nofailover": true, "master,fail?": false, "slave,nofailover": false} {
		nodes, err := readNodes("id 10.0.0.1:6379@16379 " + flags + " - 0 0 1 connected\n")
		if err != nil || len(nodes) != 1 || nodes[0].Down != want {
			t.Errorf("%s: %+v, %v", flags, nodes, err)
		}
	}
}
