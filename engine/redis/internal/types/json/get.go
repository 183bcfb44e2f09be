// Commands that return values of any kind, or facts about them.

package json

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsonpath"
)

// JSON.GET key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT format] [path ...]
func cmdGET(r *request) error {
	var p jsondoc.Printer
	format, paths, err := r.getOptions(&p, make([][]byte, 0, 4))
	if err != nil {
		return err
	}
	top, err := r.read(0)
	if err != nil || !top.Ok() {
		return r.nullOr(err)
	}
	if len(paths) == 0 {
		paths = append(paths, legacyRoot)
	}
	if format.expands() && r.V3 {
		return r.replyExpanded(top, paths, format, p)
	}
	mark := r.beginText(&p)
	if len(paths) == 1 {
		err = r.printPath(&p, top, paths[0], jsonpath.IsLegacy(paths[0]))
	} else {
		err = r.printPaths(&p, top, paths)
	}
	if err != nil {
		return err
	}
	return r.endText(&p, mark)
}

// getOptions parses the arguments of JSON.GET, in which options and paths may be mixed.
func (r *request) getOptions(p *jsondoc.Printer, paths [][]byte) (format replyFormat, _ [][]byte, err error) {
	for args := r.Args[2:]; len(args) > 0; args = args[1:] {
		var value []byte
		if len(args) > 1 {
			value = args[1]
		}
		switch word := args[0]; {
		case command.EqualFold(word, "indent"):
			p.Indent = value
		case command.EqualFold(word, "newline"):
			p.Newline = value
		case command.EqualFold(word, "space"):
			p.Space = value
		case command.EqualFold(word, "format"):
			if !r.V3 && len(paths) == 0 {
				return 0, nil, errFormatRESP2
			}
			if format = formats[string(value)]; len(args) > 1 && (format == 0 || format == formatStrings) {
				return 0, nil, errReplyFormat
			}
		case command.EqualFold(word, "noescape"): // obsolete, but some clients still send it
			continue
		default:
			paths = append(paths, word)
			continue
		}
		if args = args[1:]; len(args) == 0 {
			return 0, nil, command.ErrArity(r.Cmd)
		}
	}
	return format, paths, nil
}

// printPath prints the first match of a path, or an array of all matches.
func (r *request) printPath(p *jsondoc.Printer, top jsondoc.Value, path []byte, first bool) error {
	matches, err := r.matches(top, path)
	if err == nil {
		err = r.reserveText(matches, len(p.Out)-len(r.W.Out))
	}
	if err == nil {
		err = printMatches(p, matches, first)
	}
	return err
}

// reserveText reserves the reply for some values, after printed bytes that it does not have yet.
func (r *request) reserveText(values []jsondoc.Value, printed int) error {
	var size int64
	for _, v := range values {
		if size += v.Bytes(); size > int64(r.Server.MaxReply) { // nested matches would each be measured again
			break
		}
	}
	return r.ReserveReply(int64(printed) + size + size/2)
}

func printMatches(p *jsondoc.Printer, matches []jsondoc.Value, first bool) error {
	if first {
		if len(matches) == 0 {
			return errNoPath
		}
		p.Value(matches[0])
		return nil
	}
	p.Open(jsondoc.Array)
	for _, v := range matches {
		p.Element()
		p.Value(v)
	}
	p.Close(jsondoc.Array)
	return nil
}

// printPaths prints an object with a member for each distinct path. They count as legacy paths only if all of them are.
func (r *request) printPaths(p *jsondoc.Printer, top jsondoc.Value, paths [][]byte) error {
	legacy := !slices.ContainsFunc(paths, func(path []byte) bool { return !jsonpath.IsLegacy(path) })
	seen := make(map[string]bool, 8)
	p.Open(jsondoc.Object)
	for _, path := range paths {
		if seen[string(path)] || p.Truncated {
			continue
		}
		seen[string(path)] = true
		p.Member(path)
		if err := r.printPath(p, top, path, legacy); err != nil {
			return err
		}
	}
	p.Close(jsondoc.Object)
	return nil
}

// replyExpanded replies with an array of matches for each path.
func (r *request) replyExpanded(top jsondoc.Value, paths [][]byte, format replyFormat, p jsondoc.Printer) error {
	p.Limit = len(r.W.Out) + r.Server.MaxReply
	r.Array(len(paths))
	for _, path := range paths {
		matches, err := r.matches(top, path)
		if err != nil {
			return err
		}
		if err := r.reserveText(matches, 0); err != nil {
			return err
		}
		r.Array(len(matches))
		for _, v := range matches {
			p.Out = r.W.Out
			if p.Truncated = len(p.Out) > p.Limit; !p.Truncated {
				appendFormatted(&p, v, format)
			}
			if r.W.Out = p.Out; p.Truncated {
				return command.ErrReplyTooLong
			}
		}
	}
	return nil
}

// JSON.MGET key [key ...] path
func cmdMGET(r *request) error {
	if err := r.path.Parse(r.Args[len(r.Args)-1]); err != nil {
		return err
	}
	limit := len(r.W.Out) + r.Server.MaxReply
	r.Array(len(r.Keys))
	for n := range r.Keys {
		var matches []jsondoc.Value
		top, err := r.read(n)
		found := err == nil && top.Ok() // like MGET, it treats a key of another type as missing
		if found {
			if matches, err = r.query.Select(&r.path, top); err != nil {
				return err
			}
		}
		if !found || r.path.Legacy() && len(matches) == 0 {
			r.Null()
			continue
		}
		if err := r.reserveText(matches, 0); err != nil {
			return err
		}
		var p jsondoc.Printer
		mark := r.beginText(&p)
		if p.Limit = limit; mark > limit {
			return command.ErrReplyTooLong
		}
		if err := printMatches(&p, matches, r.path.Legacy()); err != nil {
			return err
		}
		if err := r.endText(&p, mark); err != nil {
			return err
		}
	}
	return nil
}

// describe replies for the matches of a path, whatever their kind. noMatch is as in an inspection.
func (r *request) describe(top jsondoc.Value, path []byte, noMatch error, reply func(jsondoc.Value)) error {
	matches, err := r.matches(top, path)
	switch {
	case err != nil:
		return err
	case !r.path.Legacy():
		return r.replyEach(matches, reply)
	case len(matches) == 0:
		return r.nullOr(noMatch)
	}
	reply(matches[0])
	return nil
}

// JSON.RESP key [path]
func cmdRESP(r *request) error {
	top, err := r.read(0)
	if err != nil || !top.Ok() {
		return r.nullOr(err)
	}
	matches, err := r.matches(top, r.pathAt(2))
	if err == nil {
		err = r.reserveText(matches, 0)
	}
	if err != nil {
		return err
	}
	return r.describe(top, r.pathAt(2), errNoPath, func(v jsondoc.Value) { r.W.Out = appendRESP(r.W.Out, r.V3, v) })
}

var kindNames = [...]string{jsondoc.Null: "null", jsondoc.Bool: "boolean", jsondoc.Integer: "integer", jsondoc.Float: "number",
	jsondoc.String: "string", jsondoc.Array: "array", jsondoc.Object: "object"}

// JSON.TYPE key [path]
func cmdTYPE(r *request) error {
	if r.V3 {
		r.Array(1)
	}
	top, err := r.read(0)
	if err != nil || !top.Ok() {
		return r.nullOr(err)
	}
	return r.describe(top, r.pathAt(2), nil, func(v jsondoc.Value) { r.BulkString(kindNames[v.Kind()]) })
}

// JSON.OBJKEYS key [path]
func cmdOBJKEYS(r *request) error {
	if err := r.AwaitTurn(); err != nil {
		return err
	}
	return r.inspect(inspection{kind: jsondoc.Object, wrongKind: errNoObject, noKey: errNoKey}, func(v jsondoc.Value) {
		r.Array(v.Len())
		for it := v.Iter(); it.Next(); {
			r.Bulk(it.Name())
			r.ReplyGrew()
		}
	})
}

// JSON.OBJLEN key [path]
func cmdOBJLEN(r *request) error {
	return r.inspect(inspection{kind: jsondoc.Object, wrongKind: errWantObject, noKey: errNoObject}, r.replyLen)
}

func (r *request) replyLen(container jsondoc.Value) { r.Integer(int64(container.Len())) }

// JSON.DEBUG MEMORY key [path]
func cmdDEBUGMEMORY(r *request) error {
	path := r.pathAt(3)
	top, err := r.read(0)
	switch {
	case err != nil:
		return err
	case top.Ok():
		return r.describe(top, path, errNoPath, func(v jsondoc.Value) { r.Integer(v.Bytes()) })
	case jsonpath.IsLegacy(path):
		r.Integer(0)
	default:
		r.Array(0)
	}
	return nil
}

// JSON.DEBUG HELP
func cmdDEBUGHELP(c *command.Context) error {
	c.Help("MEMORY <key> [<path>]", "    Return the memory in bytes that the values at <path> take.")
	return nil
}
