// Vacate: returning the pages of Outside's memory.

package arena

// Vacate returns the pages of a part of Outside's memory to the system. It stays usable, and loses its contents.
func Vacate(m []byte) {
	if !commits {
		discard(m)
	}
}
