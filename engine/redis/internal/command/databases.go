// Which arguments of a command name databases.

package command

// DBSpec places an argument that names a database: at position At or, with a keyword, after each occurrence of that from
// At on. The zero value stands for the client's current database.
type DBSpec struct {
	At      int
	Keyword string // in lower case
}

// Last returns the position of the last such argument, or 0 if there is none.
func (s DBSpec) Last(args [][]byte) int {
	for i := len(args) - 1; i >= s.At; i-- {
		if s.Keyword == "" && i == s.At || s.Keyword != "" && i > s.At && EqualFold(args[i-1], s.Keyword) {
			return i
		}
	}
	return 0
}

// NamesDB reports whether an argument of a request names a database.
func (cmd *Row) NamesDB(args [][]byte) bool {
	for _, spec := range cmd.DBs {
		if spec.Last(args) > 0 {
			return true
		}
	}
	return false
}
