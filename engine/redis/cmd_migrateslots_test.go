// Tests of parsing slot migration requests.

package redis

import "testing"

// valkey-cli 9.1 --cluster-use-atomic-slot-migration sends the first word with a trailing NUL.
func TestMigrateSlotsWordWithNUL(t *testing.T) {
	c := clusterRig(t).client()
	c.want("-ERR Invalid node name: abc\r\n", "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE\x00", "0", "49", "NODE", "abc")
	c.want(badSyntax, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGES", "0", "49", "NODE", "abc")
}
