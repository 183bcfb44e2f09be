// The older commands that clients still send: FT.TAGVALS, FT.CONFIG, FT.GET, FT.MGET, FT.DEL and FT.DEBUG.

package ft

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// FT.TAGVALS index field
func cmdTAGVALS(r *request) error {
	return r.runQuery(func(e *entry) error {
		field := e.def.Find(string(r.Args[2]))
		if field < 0 || e.def.Fields[field].Type != index.Tag {
			return errors.New("not a tag field of the index")
		}
		parts, err := gather(r, e, "FT.TAGVALS", r.Args[2:], time.Now().Add(changePatience), func() (tags []string, err error) {
			if err := r.awaitScan(e, time.Now().Add(graceTime)); err != nil {
				return nil, err
			}
			var terms []index.Term
			visible := index.Request{Now: r.Tx.Now(), Visible: r.visibility(), Reserve: r.Reserve}
			r.outside(func() { terms, err = e.index.Terms(field, "", nil, visible) })
			for _, t := range terms {
				tags = append(tags, t.Text)
			}
			return tags, err
		})
		if err != nil {
			return err
		}
		if r.Internal {
			return r.answer(parts[0])
		}
		r.replySet(union(parts))
		return nil
	})
}

// configNames maps the options of FT.CONFIG to settings.
var configNames = [][2]string{{"TIMEOUT", "search-timeout"}, {"ON_TIMEOUT", "search-on-timeout"},
	{"DEFAULT_DIALECT", "search-default-dialect"}, {"DEFAULT_SCORER", "search-default-scorer"},
	{"MAXSEARCHRESULTS", "search-max-search-results"}, {"MAXPREFIXEXPANSIONS", "search-max-prefix-expansions"},
	{"MAXEXPANSIONS", "search-max-prefix-expansions"}, {"MINPREFIX", "search-min-prefix"}}

// FT.CONFIG GET option|*; FT.CONFIG SET option value
func cmdCONFIG(r *request) error {
	option, settings := upper(string(r.Args[2])), r.Server.Settings
	if command.EqualFold(r.Args[1], "set") && len(r.Args) == 4 {
		if !r.client().MayConfigure() {
			return errNoConfig
		}
		for _, name := range configNames {
			if name[0] != option {
				continue
			}
			err := settings.Set(name[1], string(r.Args[3]))
			if err == nil {
				r.OK()
			}
			return err
		}
		return errArgument(option)
	}
	if !command.EqualFold(r.Args[1], "get") || len(r.Args) != 3 {
		return command.ErrSyntax
	}
	var pairs []pair
	for _, name := range configNames {
		if option == "*" || option == name[0] {
			pairs = append(pairs, pair{name[0], settings.Get(name[1])})
		}
	}
	if r.V3 {
		r.replyPairs(pairs)
		return nil
	}
	r.Array(len(pairs))
	for i := range pairs {
		r.replyPairs(pairs[i : i+1])
	}
	return nil
}

// FT.DEBUG TTL index
func cmdDEBUG(r *request) error {
	e, err := r.lookup(string(r.Args[2]), errUnknownIndex)
	switch {
	case !command.EqualFold(r.Args[1], "ttl"):
		return command.ErrSyntax
	case err != nil:
		return err
	case e.def.Temporary == 0:
		return errors.New("the index is not temporary")
	}
	r.Integer(int64(max(e.timeLeft(), 0) / time.Second))
	return nil
}

// indexOfKeys returns the index of a command whose keys are locked.
func (r *request) indexOfKeys() (*entry, error) {
	if r.DB != 0 {
		return nil, errOtherDatabase
	}
	return r.lookup(string(r.Args[1]), errUnknownIndex)
}

// FT.GET index key
func cmdGET(r *request) error {
	e, err := r.indexOfKeys()
	if err == nil {
		r.replyDocument(e, 0)
	}
	return err
}

// FT.MGET index key [key …]
func cmdMGET(r *request) error {
	e, err := r.indexOfKeys()
	if err != nil {
		return err
	}
	limit := len(r.W.Out) + r.Server.MaxReply
	r.Array(len(r.Keys))
	for i := range r.Keys {
		if len(r.W.Out) > limit {
			return command.ErrReplyTooLong
		}
		r.replyDocument(e, i)
	}
	return nil
}

func (r *request) replyDocument(e *entry, key int) {
	k, it := r.Keys[key], r.Read(key)
	if !e.accepts(it) || !e.def.Covers(k.Name) {
		r.Null()
		return
	}
	src := openSource(r.Tx, r.Server.Limits, k, it)
	defer src.close()
	r.BulkStrings(src.everything(false))
}

// FT.DEL index key [DD]
func cmdDEL(r *request) error {
	e, err := r.indexOfKeys()
	if err != nil {
		return err
	}
	k := r.Keys[0]
	found := e.def.Covers(k.Name) && e.accepts(r.Tx.Find(0, k))
	if found {
		r.Tx.Delete(0, k)
		r.Event(command.ClassGeneric, "del", k)
		r.record("DEL", string(k.Name))
	}
	r.Flag(found)
	return nil
}
