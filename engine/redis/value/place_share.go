// Estimates of the size of a reply, for the working memory budget.

package value

// ItemBytes returns the memory of the item, which is about the length of a reply with all of its elements.
func (p *Place) ItemBytes() int64 {
	if !p.it.Ok() {
		return 0
	}
	return p.it.Bytes()
}

// Share returns the bytes of n elements of average size, if the item has total elements.
func (p *Place) Share(n, total int) int64 {
	const framing = 16 // of a reply, which packed elements do not have
	if total == 0 {
		return 0
	}
	return int64(n) * (p.ItemBytes()/int64(total) + framing)
}
