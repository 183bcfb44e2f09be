// The pages of parameter groups.

package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
)

// builtIn reports whether a parameter group is a default one, which cannot be changed.
func builtIn(name string) bool { return strings.HasPrefix(name, "default.") }

func (v *visit) parameterGroups() (*screen, error) {
	out, err := ask[api.DescribeCacheParameterGroupsOutput](v, "", "DescribeCacheParameterGroups")
	if err != nil {
		return nil, err
	}
	columns := []string{"Name", "Family", "Description"}
	custom, defaults := &table{Columns: columns, Empty: "No parameter groups of your own."}, &table{Columns: columns}
	var families []option
	for _, g := range out.CacheParameterGroups {
		name := g.CacheParameterGroupName
		cells := []cell{linked(name, link("parameter-group", "name", name)), text(g.CacheParameterGroupFamily), prose(g.Description)}
		if builtIn(name) {
			defaults.add(cells...)
			families = slices.Insert(families, 0, optionsOf(g.CacheParameterGroupFamily)...)
		} else {
			custom.add(cells...).Actions = []form{removal("", "DeleteCacheParameterGroup", "the parameter group "+name, "CacheParameterGroupName", name)}
		}
	}
	create := form{Title: "Create a parameter group", Action: "CreateCacheParameterGroup", Button: "Create parameter group", Fields: []field{
		input("CacheParameterGroupName", "Name"), choice("CacheParameterGroupFamily", "Family", families...).help("It must match the engine version of the caches."), input("Description", "Description"),
	}}
	return &screen{Title: "Parameter groups", Search: true, Sections: []section{{Table: custom}, forms(create), {Title: "Default groups", Table: defaults}}}, nil
}

func (v *visit) parameterGroup() (*screen, error) {
	name := v.query.Get("name")
	out, err := ask[api.DescribeCacheParametersOutput](v, "", "DescribeCacheParameters", "CacheParameterGroupName", name)
	if err != nil {
		return nil, err
	}
	t, edit := &table{Columns: []string{"Parameter", "Value", "Takes effect"}}, section{}
	for i := range out.Parameters {
		p := &out.Parameters[i]
		value, effect := cell{Text: p.ParameterValue, Class: "mono"}, "immediately"
		if p.Source == "user" {
			value.Note = "modified"
		}
		if !p.IsModifiable {
			effect = "fixed"
		} else if p.ChangeType == "requires-reboot" {
			effect = "after a reboot"
		}
		r := t.add(prose(p.ParameterName).noted(p.Description), value, text(effect))
		if builtIn(name) || !p.IsModifiable {
			continue
		}
		r.Links = []page.Tab{{Name: "Edit", URL: link("parameter-group", "name", name, "edit", p.ParameterName)}}
		if p.Source == "user" {
			r.Actions = []form{{Action: "ResetCacheParameterGroup", Hidden: []string{"CacheParameterGroupName", name, "ParameterNameValues.member.1.ParameterName", p.ParameterName},
				Button: "Reset", Confirm: "Reset " + p.ParameterName + " to its default in all caches of this group?", Danger: true}}
		}
		if p.ParameterName == v.query.Get("edit") {
			edit = forms(parameterForm(name, p))
		}
	}
	slices.SortStableFunc(t.Rows, func(a, b row) int { return cmp.Compare(b.Cells[1].Note, a.Cells[1].Note) }) // the modified ones first
	s := detail(name, "Parameter groups", "parameter-groups", edit, section{Table: t})
	if s.Search = true; builtIn(name) {
		s.About = "A default group cannot be modified. Create a group of your own instead."
	}
	return s, nil
}

func parameterForm(group string, p *api.Parameter) form {
	const member = "ParameterNameValues.member.1."
	value := input(member+"ParameterValue", "Value").optional("empty").help(p.AllowedValues)
	if p.DataType == "string" && p.AllowedValues != "" {
		value = choice(value.Name, value.Label, optionsOf(strings.Split(p.AllowedValues, ",")...)...)
	}
	return form{
		Title: p.ParameterName, About: p.Description, Action: "ModifyCacheParameterGroup", Hidden: []string{"CacheParameterGroupName", group, member + "ParameterName", p.ParameterName},
		Fields: []field{value.with(p.ParameterValue)}, Button: "Save parameter",
	}
}

// parameterGroupOptions lists the parameter groups of some families.
func (v *visit) parameterGroupOptions(families ...string) (list []option, err error) {
	out, err := ask[api.DescribeCacheParameterGroupsOutput](v, "", "DescribeCacheParameterGroups")
	for _, g := range orZero(out).CacheParameterGroups {
		if slices.Contains(families, g.CacheParameterGroupFamily) {
			list = append(list, optionsOf(g.CacheParameterGroupName)...)
		}
	}
	return list, err
}
