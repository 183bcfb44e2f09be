// The struct tags of inputs and outputs.

package api

import (
	"cmp"
	"reflect"
	"strconv"
	"strings"
	"sync"
)

// Member is a field of an input, an output or a part of them. Its name is the same in Go and on the wire, unless
// name:"logGroupName" gives another one.
type Member struct {
	Name     string
	Type     reflect.Type
	Required bool     // required:"true": callers must give it
	Item     string   // item:"Tag": what a list's elements are called on the wire
	Enum     []string // enum:"a,b": the words that are allowed, in a list for each element
	// Element and Parameter are its names in XML and in forms. They differ from Name only in EC2's protocol, where
	// ec2:"groupId" gives the element groupId and the parameter GroupId, and makes a list Flat.
	Element, Parameter string
	Flat               bool // the elements of the list are Parameter.1 and so on, without Item

	always bool // always:"true": sent even if it is empty
}

var members sync.Map // of reflect.Type: []Member

// MembersOf returns the members of a structure in order.
func MembersOf(t reflect.Type) []Member {
	if known, ok := members.Load(t); ok {
		return known.([]Member)
	}
	list := make([]Member, t.NumField())
	for i := range list {
		f := t.Field(i)
		list[i] = Member{Name: cmp.Or(f.Tag.Get("name"), f.Name), Type: f.Type, Required: f.Tag.Get("required") != "", Item: f.Tag.Get("item"), always: f.Tag.Get("always") != ""}
		list[i].Element, list[i].Parameter = list[i].Name, list[i].Name
		if location := f.Tag.Get("ec2"); location != "" {
			list[i].Element, list[i].Parameter, list[i].Flat = location, strings.ToUpper(location[:1])+location[1:], true
		}
		if words := f.Tag.Get("enum"); words != "" {
			list[i].Enum = strings.Split(words, ",")
		}
	}
	members.Store(t, list)
	return list
}

// ElementName returns the name in a form of the n-th element of the list with the given name.
func (m *Member) ElementName(list string, n int) string {
	if !m.Flat {
		list += "." + m.Item
	}
	return list + "." + strconv.Itoa(n)
}

// absent reports whether a response omits a member. The lists of an output are always present, because clients iterate
// over them unchecked.
func (m *Member) absent(v reflect.Value, top bool) bool {
	switch v.Kind() {
	case reflect.String:
		return v.Len() == 0 && !m.always && !m.Required
	case reflect.Pointer, reflect.Struct:
		return v.IsZero()
	case reflect.Slice:
		return v.IsNil() && !top
	case reflect.Map:
		return v.IsNil()
	}
	return false
}
