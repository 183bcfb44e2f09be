// Form: the description of a change and its input.

package console

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
)

// form performs actions of the API when it is sent; see visit.act.
type form struct {
	Title, About string // the title is unique on its page
	Version      string // of the API; "" for ElastiCache
	Action       string
	Then         string   // a second action, after the first has succeeded
	Hidden       []string // alternating names and values
	Fields       []field
	Button       string
	Confirm      string // the question to ask first
	Danger       bool   // it deletes something
	To           string // the page to show afterwards, if not this one
}

// HiddenFields returns the values that are sent with every submission.
func (f form) HiddenFields() (list []option) {
	pairs := slices.Concat([]string{"_form", f.Title, "Version", f.Version, "Action", f.Action, "Action", f.Then}, f.Hidden)
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			list = append(list, option{pair[1], pair[0]})
		}
	}
	return list
}

// removal returns the button that deletes a resource. hidden has alternating names and values.
func removal(version, action, what string, hidden ...string) form {
	return form{Version: version, Action: action, Hidden: hidden, Button: "Delete", Confirm: "Delete " + what + "?", Danger: true}
}

// field is an input of a form.
type field struct {
	Name, Label string
	Type        string // text, password, number, datetime-local, checkbox, select, radio or checkboxes
	Value       string
	Checked     []string // the values of checkboxes
	Options     []option
	Help        string
	Placeholder string
	Pattern     string
	Min, Max    string
	Step        string
	Required    bool
	Whole       bool // it takes a row of its own
	Hidden      bool // it does not apply to the other fields' values
	ID          string
}

type option struct{ Value, Label string }

// optionsOf returns options that are their own labels.
func optionsOf(values ...string) (list []option) {
	for _, value := range values {
		list = append(list, option{value, value})
	}
	return list
}

// input returns a required text field.
func input(name, label string) field {
	return field{Name: name, Label: label, Type: "text", Required: true}
}

// password returns a field for a password that follows ElastiCache's rules.
func password(name, label string) field {
	return field{Name: name, Label: label, Type: "password", Required: true, Pattern: "[!-~]{16,128}", Help: "16 to 128 characters, without spaces"}
}

func counter(name, label string, value, least, most int) field {
	return field{Name: name, Label: label, Type: "number", Required: true, Value: strconv.Itoa(value), Min: strconv.Itoa(least), Max: strconv.Itoa(most)}
}

func choice(name, label string, options ...option) field {
	return field{Name: name, Label: label, Type: "select", Options: options}
}

// change returns a choice that sends nothing unless another value than the current one is selected.
func change(name, label, current string, options []option) field {
	f := choice(name, label, option{"", current + " (current)"})
	for _, o := range options {
		if o.Value == current {
			f.Options[0].Label = o.Label + " (current)"
		} else {
			f.Options = append(f.Options, o)
		}
	}
	return f
}

// checkboxes returns a field for a member that is a list.
func checkboxes(name, label string, options []option, checked ...string) field {
	return field{Name: name, Label: label, Type: "checkboxes", Options: options, Checked: checked, Whole: true}
}

// retype returns a field in which the user must repeat a name, to confirm the loss of data.
func retype(name string) field {
	f := input("_confirm", "Type “"+name+"” to confirm")
	f.Pattern = regexp.QuoteMeta(name)
	return f
}

func (f field) with(value string) field {
	f.Value = value
	return f
}

func (f field) help(text string) field {
	f.Help = text
	return f
}

func (f field) optional(placeholder string) field {
	f.Required, f.Placeholder = false, placeholder
	return f
}

// Member returns the name of one of several checkboxes. The numbers of a list's elements may have gaps.
func (f field) Member(i int) string { return fmt.Sprintf("%s.member.%d", f.Name, i+1) }

// Has reports whether one of several checkboxes is checked.
func (f field) Has(value string) bool { return slices.Contains(f.Checked, value) }

// restore fills the form with what was sent, except for passwords.
func (f *form) restore(sent url.Values) {
	for i := range f.Fields {
		f.Fields[i].restore(sent)
	}
}

func (f *field) restore(sent url.Values) {
	switch f.Type {
	case "password":
	case "checkboxes":
		f.Checked = membersOf(sent, f.Name)
	default:
		f.Value = sent.Get(f.Name)
	}
}
