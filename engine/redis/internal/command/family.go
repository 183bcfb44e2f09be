// Family: the commands and data types of one package.

package command

// Family is everything that a package of commands gives to the engine. Rows are filled in when a table is built, so
// each call of a package's Family function returns new ones.
type Family struct {
	Commands []*Row
	Types    []*Type

	// Start creates the family's state for one engine, before data is loaded and clients are served. It may be nil.
	// After a warm restart the store already holds keys. Handlers get the state with StateOf.
	Start func(s *Server) (State, error)
}
