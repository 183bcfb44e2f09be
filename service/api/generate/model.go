// The service's model, as far as the generator reads it. Objects keep the order of their members.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
)

type model struct {
	Metadata struct {
		Service   string `json:"serviceId"`
		Version   string `json:"apiVersion"`
		Namespace string `json:"xmlNamespace"`
		Target    string `json:"targetPrefix"`
	} `json:"metadata"`
	Absent     []string           `json:"absent"` // actions without a handler, which need no types
	Empty      []string           `json:"empty"`  // actions whose lists never have an entry
	Filled     []string           `json:"filled"` // those of Empty that have entries now; their released output types stay
	Operations ordered[operation] `json:"operations"`
	Shapes     ordered[shape]     `json:"shapes"`
}

type operation struct {
	Input  reference `json:"input"`
	Output reference `json:"output"`
}

// reference names the shape of a member or an element.
type reference struct {
	Shape        string `json:"shape"`
	LocationName string `json:"locationName"`
	Always       bool   `json:"always"`   // sent even if empty
	Nullable     bool   `json:"nullable"` // a string for which empty differs from absent
}

type shape struct {
	Type     string             `json:"type"`
	Required []string           `json:"required"`
	Members  ordered[reference] `json:"members"`
	Member   reference          `json:"member"` // of a list
	Value    reference          `json:"value"`  // of a map
	Enum     []string           `json:"enum"`
	Error    struct {
		Code       string `json:"code"`
		HTTPStatus int    `json:"httpStatusCode"`
	} `json:"error"`
	Exception bool `json:"exception"`
}

// ordered is a JSON object that keeps the order of its members. Decoding another object into it merges them.
type ordered[T any] struct {
	names []string
	at    map[string]*T
}

func (o *ordered[T]) UnmarshalJSON(text []byte) error {
	if o.at == nil {
		o.at = map[string]*T{}
	}
	d := json.NewDecoder(bytes.NewReader(text))
	if begin, err := d.Token(); err != nil || begin != json.Delim('{') {
		return fmt.Errorf("an object was expected, not %v: %v", begin, err)
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return err
		}
		key := name.(string)
		if o.at[key] == nil {
			o.at[key] = new(T)
			o.names = append(o.names, key)
		}
		if err := d.Decode(o.at[key]); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

// sorted are the names in alphabetical order.
func (o *ordered[T]) sorted() []string { return slices.Sorted(slices.Values(o.names)) }
