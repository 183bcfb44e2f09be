// Package migrate implements MIGRATE: keys move to another server.
package migrate

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func Commands() []*command.Row {
	const a = command.RW | command.Reads | command.Deletes
	return []*command.Row{
		{Name: "migrate", Arity: -6, Flags: command.Write | command.Restricted | command.Migrates, Runs: command.ThisServer, Cats: command.CatKeyspace | command.CatDangerous, Run: func(c *command.Context) error { return cmdMIGRATE(client{c, c.Host.(Client)}) }, Tips: []string{"nondeterministic_output"}, Group: "generic", Since: "2.6.0",
			Keys: []command.KeySpec{{Access: a, First: 3, Step: 1, Find: migrateOne}, {Access: a | command.Incomplete, Keyword: "keys", First: -2, Last: -1, Step: 1, Find: migrateKeys}},
			Syntax: `host port:int key_or_empty_string:<key:key0 | empty_string=> destination-db:int timeout:int [COPY]^3.0.0 [REPLACE]^3.0.0 ` +
				`[authentication:<"AUTH" password^4.0.7 | username_password:{"AUTH2" username password}^6.0.0>] ["KEYS" key:key1...]^3.0.6`,
			Cost: "DUMP and DEL on the source and RESTORE on the target for each key, plus O(N) for the transfer.",
			Past: []command.Change{{Version: "3.0.0", What: "`COPY` and `REPLACE`."}, {Version: "3.0.6", What: "`KEYS`."}, {Version: "4.0.7", What: "`AUTH`."}, {Version: "6.0.0", What: "`AUTH2`."}},
			Sum:  "Moves keys to another server."},
	}
}

// migrateOptions are the options of MIGRATE.
type migrateOptions struct {
	copy, replace bool
	to            Target
	keys          int // position of KEYS, 0 without

	waitInCluster func() error // see command.Shards.TargetWait
}

// parse reads what follows the timeout, and marks the secrets in it. It goes on behind a mistake, for there may be a password further on.
func (o *migrateOptions) parse(c client) (err error) {
	args := c.Args
	for i := 6; i < len(args); i++ {
		left := len(args) - 1 - i
		switch {
		case command.EqualFold(args[i], "copy"):
			o.copy = true
		case command.EqualFold(args[i], "replace"):
			o.replace = true
		case command.EqualFold(args[i], "auth") && left >= 1:
			o.to.login, o.to.user, o.to.password = 1, "", string(args[i+1])
			c.owner.Redact(i + 1)
			i++
		case command.EqualFold(args[i], "auth2") && left >= 2:
			o.to.login, o.to.user, o.to.password = 2, string(args[i+1]), string(args[i+2])
			c.owner.Redact(i + 1)
			c.owner.Redact(i + 2)
			i += 2
		case command.EqualFold(args[i], "keys"):
			if err == nil && len(args[3]) != 0 {
				err = errMigrateKeys
			}
			o.keys = i
			return err
		case err == nil:
			err = command.ErrSyntax
		}
	}
	return err
}

// keysWord is where the word KEYS stands, 0 if nowhere. It looks past options that nobody knows, as the original does.
func keysWord(args [][]byte) int {
	for i := 6; i < len(args); i++ {
		switch {
		case command.EqualFold(args[i], "auth"):
			i++
		case command.EqualFold(args[i], "auth2"):
			i += 2
		case command.EqualFold(args[i], "keys"):
			return i
		}
	}
	return 0
}

// migrateOne places the key that stands alone, migrateKeys those behind KEYS.
func migrateOne(args [][]byte) (from, to int, bad bool) {
	if len(args) > 3 && (keysWord(args) == 0 || len(args[3]) > 0) {
		return 3, 3, false
	}
	return 0, 0, false
}

func migrateKeys(args [][]byte) (from, to int, bad bool) {
	at := keysWord(args)
	if at == 0 {
		return 0, 0, false
	}
	return at + 1, len(args) - 1, len(args[3]) > 0
}

// MIGRATE host port key|"" destination-db timeout [COPY] [REPLACE] [AUTH password | AUTH2 username password] [KEYS key [key …]]
//
// The keys stay locked until the other server has answered, so nobody finds them in neither place, and no change is lost. Who does not need them is not
// held up: the loop goes on without this thread.
func cmdMIGRATE(c client) error {
	var o migrateOptions
	if err := o.parse(c); err != nil {
		return err
	}
	timeout, err := command.Integer(c.Args[5])
	if err != nil {
		return err
	}
	db, err := command.Integer(c.Args[4])
	if err != nil {
		return err
	}
	if timeout <= 0 || timeout > math.MaxInt32 {
		timeout = 1000
	}
	first := 3
	if o.keys > 0 {
		first = o.keys + 1
	}
	if !o.copy {
		c.dropInvalidated()
	}
	var there []int // which of the keys are, by their place among c.keys
	for i := range c.Keys {
		if c.Read(i).Ok() {
			there = append(there, i)
		}
	}
	if len(there) == 0 {
		c.Status("NOKEY")
		return nil
	}
	o.to.Host, o.to.Port = string(c.Args[1]), string(c.Args[2])
	if err := c.prepareWait(&o); err != nil {
		return err
	}
	m, err := c.owner.MigratePool().migrateTo(o.to, db, time.Duration(timeout)*time.Millisecond)
	if err != nil {
		return err
	}
	taken, reusable, err := c.sendKeys(m, there, o.replace)
	reusable, unreplicated := c.secure(m, &o, there, taken, reusable)
	if err = cmp.Or(err, unreplicated); reusable {
		c.owner.MigratePool().keepMigration(m)
	} else {
		m.close()
	}
	if !o.copy {
		c.dropMigrated(there, taken, first)
	}
	if err != nil {
		return err
	}
	c.OK()
	return nil
}

// sendKeys sends some of c.keys and reports which the target has taken, and whether it has answered every request.
// Redis and Valkey cannot read each other's hashes with field TTLs, so one that is refused for its format is sent again
// in the other format.
func (c client) sendKeys(m *migration, there []int, replace bool) (taken []bool, answered bool, err error) {
	w := command.Writers.Get().(*rdb.Writer)
	defer func() {
		if cap(w.Out) > keepReply {
			w.Out = nil
		}
		command.Writers.Put(w)
	}()
	send := func(i int, otherFormat bool) {
		it, ttl := c.Tx.Find(c.DB, c.Keys[i]), int64(0)
		if at := it.ExpireAt(); at > 0 {
			ttl = max(at-c.Tx.Now(), 1)
		}
		if w.Out = w.Out[:0]; otherFormat {
			c.WritePayloadFor(w, it, !c.Server.DumpsForValkey())
		} else {
			c.WritePayload(w, it)
		}
		m.restore(c.Keys[i].Name, ttl, w.Out, replace)
	}
	for _, i := range there {
		send(i, false)
	}
	refusals, err := m.refusals(len(there))
	if err == nil {
		var again []int // by their place in there
		for n, i := range there {
			if refusesFormat(refusals[n]) && c.Tx.Find(c.DB, c.Keys[i]).Timed() {
				send(i, true)
				again = append(again, n)
			}
		}
		var second []string
		second, err = m.refusals(len(again))
		for k, refusal := range second {
			refusals[again[k]] = refusal
		}
	}
	if err == nil {
		err = c.sendTags(m, there, refusals)
	}
	if err == nil && m.asking {
		err = c.deleteInvalidated(m, there, refusals)
	}
	answered = err == nil
	for n, refusal := range refusals {
		taken = append(taken, refusal == "" && (answered || c.tagsOf(there[n]) == nil && !c.invalidated(c.Keys[there[n]])))
		if refusal == "" || err != nil {
			continue
		}
		if refusesFormat(refusal) {
			refusal += fmt.Sprintf(" (key %.200q)", c.Keys[there[n]].Name)
		}
		err = targetError(refusal)
	}
	return taken, answered, err
}

// refusesFormat reports whether an error of RESTORE means that the target cannot read the payload.
func refusesFormat(refusal string) bool {
	return strings.HasPrefix(refusal, command.ErrPayload.Error()) || strings.HasPrefix(refusal, command.ErrBadData.Error())
}

// dropMigrated deletes the keys that the other server has taken.
func (c client) dropMigrated(there []int, taken []bool, first int) {
	defer c.AsMigration()()
	words := [][]byte{[]byte("DEL")}
	for n, i := range there {
		if n < len(taken) && taken[n] && c.Tx.Delete(c.DB, c.Keys[i]) {
			c.Event(command.ClassGeneric, "del", c.Keys[i])
			words = append(words, c.Args[first+i])
		}
	}
	if n := len(words) - 1; n > 0 {
		if c.Changed(n); c.Server.Shards != nil {
			c.Server.Shards.KeyMigrated(c.Keys[0])
		}
		if c.Tx.Journalling() {
			c.Tell(words...)
		}
	}
}

// Client is what MIGRATE needs of the client behind a Context.
type Client interface {
	// Redact keeps an argument out of the slow log and away from monitors.
	Redact(arg int)
	MigratePool() *Pool
}

type client struct {
	*command.Context
	owner Client
}

// keepReply is the largest payload buffer that is reused.
const keepReply = 64 << 10
