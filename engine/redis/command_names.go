// The names of all commands, for programs that write ACL rules.

package redis

// CommandNames maps each command to its subcommands, in lower case as ACL rules name them: "config" to "config|get" and
// the others. SENTINEL is missing: only a server with the setting group has it.
func CommandNames() map[string][]string {
	names := map[string][]string{}
	for _, cmd := range newTable(families()).all {
		var subs []string
		for _, sub := range cmd.Subs {
			subs = append(subs, sub.Full)
		}
		names[cmd.Full] = subs
	}
	return names
}
