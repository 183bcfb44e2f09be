// CACHESRV LIMIT.

package tenants

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const maxUserName = 1024

// limit is the definition of a user's limits; 0 is none. The user need not exist.
type limit struct {
	user                                    string
	commands, bytes, connections, valueSize int64
}

var limitOptions = [...]string{"commands", "bytes", "connections", "value-size"}

// values are in the order of limitOptions.
func (l *limit) values() [len(limitOptions)]*int64 {
	return [...]*int64{&l.commands, &l.bytes, &l.connections, &l.valueSize}
}

func (l *limit) words() []string {
	words := []string{l.user}
	for i, v := range l.values() {
		words = append(words, limitOptions[i], strconv.FormatInt(*v, 10))
	}
	return words
}

func parseLimit(words []string) (l limit, err error) {
	if len(words) < 3 || len(words)%2 == 0 || len(words[0]) > maxUserName {
		return l, errors.New("syntax error")
	}
	l.user = words[0]
	for words = words[1:]; len(words) > 0; words = words[2:] {
		i := slices.Index(limitOptions[:], strings.ToLower(words[0]))
		if i < 0 {
			return l, errors.New("syntax error")
		}
		n, ok := config.ParseMemory(words[1])
		if !ok || n < 0 {
			return l, fmt.Errorf("invalid %s", strings.ToUpper(limitOptions[i]))
		}
		*l.values()[i] = n
	}
	return l, nil
}

// CACHESRV LIMIT SET user [COMMANDS n] [BYTES n] [CONNECTIONS n] [VALUE-SIZE bytes] | DEL user | LIST
func cmdLIMIT(c *command.Context) error {
	limits := LimitsOf(c.Server)
	without := func(user string) []limit {
		return slices.DeleteFunc(limits.defined(), func(l limit) bool { return l.user == user })
	}
	switch action, args := c.Args[2], texts(c.Args[3:]); {
	case command.EqualFold(action, "list") && len(args) == 0:
		listLimits(c, limits.list())
		return nil
	case command.EqualFold(action, "del") && len(args) == 1:
		return onAllShards(c, func() error {
			found := limits.find(args[0]) != nil
			if found {
				limits.define(without(args[0]))
				c.Server.NoteDropped(c.Tx, limitsState, 0, args[0])
				changed(c)
			}
			c.Flag(found)
			return nil
		})
	case command.EqualFold(action, "set"):
		l, err := parseLimit(args)
		if err != nil {
			return command.Errorf("ERR %v", err)
		}
		if limits.exempt(l.user) && !c.Tx.Replays() {
			return command.Errorf("ERR user '%s' cannot have limits: replication or monitoring depends on it", l.user)
		}
		if !c.Tx.Replays() && len(without(l.user)) >= maxDefinitions {
			return command.Errorf("ERR at most %d users can have limits", maxDefinitions)
		}
		return onAllShards(c, func() error {
			if old := limits.find(l.user); old == nil || old.limit != l { // every slot migration repeats all definitions
				limits.define(append(without(l.user), l))
			}
			changed(c)
			c.OK()
			return nil
		})
	}
	return command.ErrSyntax
}

func listLimits(c *command.Context, list []*user) {
	c.Array(len(list))
	for _, u := range list {
		c.Mapping(1 + len(limitOptions) + len(userRows))
		c.BulkString("user")
		c.BulkString(u.user)
		for i, v := range u.values() {
			c.BulkString(limitOptions[i])
			c.Integer(*v)
		}
		for _, row := range userRows {
			c.BulkString(row.Name)
			c.Integer(row.Read(u).(int64))
		}
	}
}
