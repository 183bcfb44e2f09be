// Bounds on the number of values in a request, checked before a decoder allocates anything for them.

package api

const (
	maxValues = 20000         // in one request; 500 metric queries or 500 shards have about 7,000
	maxTokens = 4 * maxValues // values with their names and the lists and structures around them
)

func tooManyValues() error {
	return requestTooLarge.New("A request can have at most %d values.", maxValues)
}

// jsonTokens counts the commas and opening brackets outside of strings.
func jsonTokens(body []byte) (n int) {
	inString := false
	for i := 0; i < len(body); i++ {
		switch c := body[i]; {
		case c == '"':
			inString = !inString
		case inString && c == '\\':
			i++
		case !inString && (c == ',' || c == '[' || c == '{'):
			n++
		}
	}
	return n
}

// cborTokens counts the data items. It stops at a truncated item, which the decoder reports.
func cborTokens(body []byte) (n int) {
	const byteString, textString, indefinite = 2, 3, 31
	for ; len(body) > 0; n++ {
		major, info := body[0]>>5, body[0]&31
		body = body[1:]
		argument := uint64(info)
		if info >= 24 && info <= 27 {
			size := 1 << (info - 24)
			if size > len(body) {
				break
			}
			argument = 0
			for _, b := range body[:size] {
				argument = argument<<8 | uint64(b)
			}
			body = body[size:]
		}
		if (major == byteString || major == textString) && info != indefinite {
			body = body[min(argument, uint64(len(body))):]
		}
	}
	return n
}
