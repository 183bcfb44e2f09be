// --query: a JMESPath expression over the answer.

package awscli

import (
	"maps"
	"reflect"
	"slices"

	"github.com/jmespath-community/go-jmespath"
	"github.com/jmespath-community/go-jmespath/pkg/parsing"
)

// query is an expression, with the keys of its multiselect hashes in source order.
type query struct {
	jmespath.JMESPath
	keys   [][]string
	counts bool // it operates on numbers
}

func parseQuery(text string) (*query, error) {
	expression, err := jmespath.Compile(text)
	if err != nil {
		return nil, usage("Bad value for --query %s: %v", text, err)
	}
	tree, err := jmespath.NewParser().Parse(text)
	if err != nil {
		return nil, err
	}
	q := &query{JMESPath: expression}
	q.collect(tree)
	return q, nil
}

func (q *query) collect(n parsing.ASTNode) {
	switch n.NodeType {
	case parsing.ASTArithmeticExpression, parsing.ASTArithmeticUnaryExpression:
		q.counts = true
	case parsing.ASTFunctionExpression:
		q.counts = q.counts || !slices.Contains([]any{"length", "keys", "join", "not_null", "reverse", "starts_with", "ends_with"}, n.Value)
	case parsing.ASTComparator:
		q.counts = q.counts || !slices.ContainsFunc(n.Children, isText)
	case parsing.ASTMultiSelectHash:
		var keys []string
		for _, child := range n.Children {
			if key, ok := child.Value.(string); ok {
				keys = append(keys, key)
			}
		}
		q.keys = append(q.keys, keys)
	}
	for _, child := range n.Children {
		q.collect(child)
	}
}

func isText(n parsing.ASTNode) bool {
	_, is := n.Value.(string)
	return is && n.NodeType == parsing.ASTLiteral
}

// apply replaces the response with the result of the expression.
func (q *query) apply(a *answer) error {
	if q.counts {
		a.value = plainNumbers(a.value)
	}
	found, err := q.Search(a.value)
	if err != nil {
		return err
	}
	a.value = found
	q.keepOrder(a, found)
	return nil
}

// keepOrder records the member order of the maps that the expression has created.
func (q *query) keepOrder(a *answer, value any) {
	switch value := value.(type) {
	case []any:
		for _, v := range value {
			q.keepOrder(a, v)
		}
	case map[string]any:
		if _, known := a.order[reflect.ValueOf(value).Pointer()]; known {
			return // part of the original response
		}
		names := slices.Sorted(maps.Keys(value))
		for _, keys := range q.keys {
			if slices.Equal(slices.Sorted(slices.Values(keys)), names) {
				a.setOrder(value, keys)
			}
		}
		for _, v := range value {
			q.keepOrder(a, v)
		}
	}
}

// plainNumbers replaces fractions, since expressions compare with float64 alone.
func plainNumbers(value any) any {
	switch value := value.(type) {
	case fraction:
		return float64(value)
	case []any:
		for i, v := range value {
			value[i] = plainNumbers(v)
		}
	case map[string]any:
		for name, v := range value {
			value[name] = plainNumbers(v)
		}
	}
	return value
}
