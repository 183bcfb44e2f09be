// CACHESRV QUOTA.

package tenants

import (
	"slices"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// CACHESRV QUOTA SET name PREFIX prefix MAXMEMORY bytes [MAXKEYS n] [POLICY evict|reject] | DEL name | LIST
func cmdQUOTA(c *command.Context) error {
	switch action, args := c.Args[2], c.Args[3:]; {
	case command.EqualFold(action, "list") && len(args) == 0:
		listQuotas(c)
		return nil
	case command.EqualFold(action, "del") && len(args) == 1:
		return onAllShards(c, func() error { return deleteQuota(c, string(args[0])) })
	case command.EqualFold(action, "set"):
		list, err := config.ParseQuotas(texts(args))
		if err != nil {
			return command.Errorf("ERR %v", err)
		}
		if len(list) != 1 {
			return command.ErrSyntax
		}
		if err := checkQuota(c, list[0]); err != nil { // before another shard gets it
			return err
		}
		return onAllShards(c, func() error { return setQuota(c, list[0]) })
	}
	return command.ErrSyntax
}

// checkQuota refuses a definition that conflicts with the others.
func checkQuota(c *command.Context, q config.Quota) error {
	if c.Tx.Replays() { // a replica follows its primary, whatever its own configuration has
		return nil
	}
	m := &c.Server.Quotas
	if o := m.Find([]byte(q.Prefix)); o != nil && o.Prefix == q.Prefix && o.Name != q.Name {
		return command.Errorf("ERR quota '%s' already has this prefix", o.Name)
	}
	if len(otherQuotas(m, q)) >= maxDefinitions {
		return command.Errorf("ERR there can be at most %d quotas", maxDefinitions)
	}
	return nil
}

// otherQuotas returns the definitions that q does not replace.
func otherQuotas(m *quota.Manager, q config.Quota) []config.Quota {
	return slices.DeleteFunc(m.Defined(), func(d config.Quota) bool { return d.Name == q.Name || d.Prefix == q.Prefix })
}

func setQuota(c *command.Context, q config.Quota) error {
	if err := checkQuota(c, q); err != nil {
		return err
	}
	if m := &c.Server.Quotas; !slices.Contains(m.Defined(), q) { // every slot migration repeats all definitions
		m.Define(c.Tx, append(otherQuotas(m, q), q))
	}
	changed(c)
	c.OK()
	return nil
}

func deleteQuota(c *command.Context, name string) error {
	m := &c.Server.Quotas
	defined := m.Defined()
	i := slices.IndexFunc(defined, func(d config.Quota) bool { return d.Name == name })
	if i >= 0 {
		m.Define(c.Tx, slices.Delete(defined, i, i+1))
		c.Server.NoteDropped(c.Tx, quotasState, 0, name)
		changed(c)
	} else if !c.Tx.Replays() && slices.ContainsFunc(m.List(), func(q *quota.Quota) bool { return q.Name == name }) {
		return command.Errorf("ERR quota '%s' is defined by the setting 'quota'", name)
	}
	c.Flag(i >= 0)
	return nil
}

func listQuotas(c *command.Context) {
	list := c.Server.Quotas.List()
	c.Array(len(list))
	for _, q := range list {
		source := "command"
		if q.Configured {
			source = "configuration"
		}
		c.Mapping(4 + len(quota.Rows))
		for _, word := range []string{"name", q.Name, "prefix", q.Prefix, "policy", q.Policy(), "source", source} {
			c.BulkString(word)
		}
		for _, row := range quota.Rows {
			c.BulkString(row.Name)
			c.Integer(row.Read(q).(int64))
		}
	}
}
