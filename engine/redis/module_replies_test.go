// Replies that concern module types: unknown modules, and the limit of a reply from several documents.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func TestRestoreNamesAnUnknownModule(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	for module, want := range map[string]string{
		"some-type": "-ERR Bad data format: key 'k' has a value of the module type some-type, which is not supported\r\n",
		"ReJSON-RL": "-ERR Bad data format\r\n",
	} {
		var w rdb.Writer
		w.BeginModule(rdb.ModuleType{Name: module, Version: 3})
		w.ModuleText([]byte("{"))
		w.EndModule()
		w.Foot()
		c.want(want, "RESTORE", "k", "0", string(w.Out))
	}
}

func TestJSONMGETHasOneReplyLimit(t *testing.T) {
	r := newRig(t, core.Options{})
	r.e.shared.MaxReply = 1000
	c, text := r.client(), `"`+strings.Repeat("x", 400)+`"`
	c.must("JSON.SET", "k", "$", text)
	c.want(list(text, text), "JSON.MGET", "k", "k", ".")
	c.want("-"+command.ErrReplyTooLong.Error()+"\r\n", "JSON.MGET", "k", "k", "k", "k", ".")
}
