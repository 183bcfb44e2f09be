// Fetching the definitions of another shard, through its control port.

package clusternode

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/internal/replies"
)

// definitionsCall is the first word of the calls that a node answers itself. It is no command, so nodes of earlier
// releases reply that they do not know it. One of the actions follows.
const (
	definitionsCall = "cachesrv-definitions"

	probeAction = "probe" // succeeds if the node adopts definitions
	adoptAction = "adopt" // slot: adopt those of its owner, because you are about to get it
	listAction  = "list"  // fingerprints [caches]: return yours, without the commands of those with these fingerprints

	secureAction = "secure" // source term: wait until your replicas have the keys that this node has sent you in this term
)

const (
	// maxFingerprints keeps a request within maxCallBytes. The commands of further definitions are sent needlessly.
	maxFingerprints = 64 << 10
	// maxOldReply bounds a reply from the client port of an earlier release.
	maxOldReply = 512 << 20
)

var messagePack = &codec.MsgpackHandle{}

// definitionList is the reply to listAction.
type definitionList struct {
	States      []string // all that the list covers, also those without entries
	Definitions []definition
}

// listDefinitions returns this node's definitions, and optionally its caches.
func (n *Node) listDefinitions(caches bool) (list definitionList) {
	for aux := range n.table.EachAux {
		if aux.NewShard == command.Adopted || caches && aux.NewShard == command.Warmed {
			list.add(aux, aux.Entries(n.shared))
		}
	}
	return list
}

func (l *definitionList) add(aux *command.Aux, entries []command.Entry) {
	l.States = append(l.States, aux.Name)
	for _, e := range entries {
		d := definition{Entry: e, State: aux.Name}
		if aux.NewShard == command.Adopted {
			d.Digest = aux.Digest(e)
		}
		l.Definitions = append(l.Definitions, d)
	}
}

// cached reports whether the entry belongs to a cache.
func (d *definition) cached() bool { return d.Digest == "" }

func (d *definition) fingerprint() uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%s %d %s %s", d.State, d.DB, d.Digest, d.Name)
	return h.Sum64()
}

func isDefinitionsCall(words [][]byte) bool {
	return len(words) >= 2 && string(words[0]) == definitionsCall
}

// serveDefinitions answers a definitionsCall.
func (n *Node) serveDefinitions(words [][]byte) ([]byte, error) {
	switch action, args := string(words[1]), words[2:]; {
	case action == probeAction:
		return nil, nil
	case action == adoptAction && len(args) == 1:
		slot, err := slotNumber(args[0])
		if err != nil {
			return nil, err
		}
		return nil, n.adoptForSlot(slot)
	case action == listAction && len(args) >= 1:
		return n.encodeDefinitions(args[0], len(args) > 1)
	case action == secureAction && len(args) == 2:
		return nil, n.secureKeys(string(args[0]), string(args[1]))
	}
	return nil, command.ErrSyntax
}

func (n *Node) encodeDefinitions(fingerprints []byte, caches bool) (reply []byte, err error) {
	known := map[uint64]bool{}
	for ; len(fingerprints) >= 8; fingerprints = fingerprints[8:] {
		known[binary.BigEndian.Uint64(fingerprints)] = true
	}
	open := n.controlPortOpen() // the caller may be anyone, and gets nothing that it does not have
	list := n.listDefinitions(caches && !open)
	for i := range list.Definitions {
		if d := &list.Definitions[i]; known[d.fingerprint()] {
			d.Entry = command.Entry{DB: d.DB, Name: d.Name}
		} else if open {
			return nil, errOpenControlPort
		}
	}
	err = codec.NewEncoderBytes(&reply, messagePack).Encode(list)
	return reply, err
}

// callDefinitions sends a definitionsCall to a shard's primary. old means that it runs a release without them.
func (n *Node) callDefinitions(sh *cluster.Shard, action string, args ...[]byte) (reply []byte, old bool, err error) {
	request := callRequest{Words: append(command.Words(definitionsCall, action), args...)}
	reply, err = n.callShard(n.Routes.Load(), sh, request, time.Now().Add(n.repl.Timeout()))
	if err == nil {
		return reply, false, nil
	}
	text := err.Error()
	refused := strings.HasPrefix(text, "CLUSTERDOWN") && (strings.HasSuffix(text, errOldShard.Error()) || strings.HasSuffix(text, errOpenControlPort.Error()))
	if refused || strings.HasPrefix(text, "ERR unknown command") {
		return nil, true, nil
	}
	return nil, false, err
}

// fetchDefinitions returns the definitions of a shard. own spares the transfer of those that this node has.
func (n *Node) fetchDefinitions(sh *cluster.Shard, own []definition, caches bool) (list definitionList, err error) {
	args, known := [][]byte{nil}, map[uint64]*definition{}
	for i := range own[:min(len(own), maxFingerprints)] {
		fingerprint := own[i].fingerprint()
		args[0], known[fingerprint] = binary.BigEndian.AppendUint64(args[0], fingerprint), &own[i]
	}
	if caches {
		args = append(args, []byte("caches"))
	}
	reply, old, err := n.callDefinitions(sh, listAction, args...)
	switch {
	case err != nil:
		return list, err
	case old:
		return n.fetchOldDefinitions(sh)
	}
	if err := codec.NewDecoderBytes(reply, messagePack).Decode(&list); err != nil {
		return list, err
	}
	for i := range list.Definitions {
		d := &list.Definitions[i]
		if same := known[d.fingerprint()]; same != nil {
			*d = *same
		}
		if len(d.Creation()) == 0 || n.table.AuxNamed(d.State) == nil && !d.cached() {
			return list, fmt.Errorf("this node cannot create %v: upgrade it", d)
		}
	}
	return list, nil
}

// fetchOldDefinitions returns what a shard of an earlier release can list. It sends the other states with its slots.
func (n *Node) fetchOldDefinitions(sh *cluster.Shard) (list definitionList, err error) {
	for aux := range n.table.EachAux {
		if aux.FromOldShard == nil {
			continue
		}
		entries, err := aux.FromOldShard(oldShard{n, sh})
		if err != nil {
			return list, fmt.Errorf("it runs an earlier release, and does not list its %s (%w): upgrade it first", aux.Name, err)
		}
		list.add(aux, entries)
	}
	return list, nil
}

// oldShard implements command.OldShard.
type oldShard struct {
	node  *Node
	shard *cluster.Shard
}

func (o oldShard) Call(words ...string) ([]byte, error) {
	n := o.node
	reply, err := n.callShard(n.Routes.Load(), o.shard, callRequest{Words: command.Words(words...)}, time.Now().Add(n.repl.Timeout()))
	if err != nil && (strings.HasSuffix(err.Error(), errOldShard.Error()) || strings.HasSuffix(err.Error(), errOpenControlPort.Error())) {
		return nil, errors.ErrUnsupported
	}
	return reply, err
}

func (o oldShard) Request(words ...string) (replies.Value, error) {
	n, s, primary := o.node, o.node.settings, o.shard.Lead()
	ctx, cancel := context.WithTimeout(context.Background(), n.repl.Timeout())
	defer cancel()
	socket, err := n.repl.Dial(ctx, primary.Host, n.linkPort(primary.Host, primary.Port))
	if err != nil {
		return replies.Value{}, err
	}
	defer socket.Close()
	conn := psync.New(socket, n.repl.Timeout)
	if err := conn.Login(&psync.Hello{User: s.Get("masteruser"), Password: s.Get("masterauth"), Alternate: s.Get("masterauth-alternate")}); err != nil {
		return replies.Value{}, err
	}
	return roundTrip(conn, command.Words(words...))
}

// roundTrip sends a command and reads its reply.
func roundTrip(conn *psync.Conn, words [][]byte) (replies.Value, error) {
	if _, err := conn.Write(changelog.AppendCommand(nil, words)); err != nil {
		return replies.Value{}, err
	}
	r := replies.Reader{In: bufio.NewReader(conn), Budget: maxOldReply, MaxDepth: 8, RESP2: true}
	reply, err := r.Next()
	if err == nil && reply.Kind == '-' {
		err = errors.New(reply.Text)
	}
	return reply, err
}
