// Names that earlier releases exported, kept for the programs that use them.

package script

// ParseLibrary reads the first line of a function library and compiles the rest, without running it.
//
// Deprecated: Use State.Load, which also finds the library's functions.
func ParseLibrary(src string) (*Library, error) {
	lib, _, err := parseLibrary(src)
	return lib, err
}
