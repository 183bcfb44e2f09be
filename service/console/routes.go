// The table of pages, and the menu.

package console

import "github.com/cachesrv/cachesrv/engine/console/page"

// route is a page. All accept GET, and POST for their forms.
type route struct {
	path  string // below Base
	group string // its part of the menu; "" if it has no entry of its own
	menu  string // its entry in the menu, or that of its list
	show  func(*visit) (*screen, error)
}

// routes returns the pages in the order of the menu.
func routes() []route {
	return []route{
		{"", "Resources", "Caches", (*visit).caches},
		{"cache", "", "Caches", (*visit).cache},
		{"create", "", "Caches", (*visit).create},
		{serverless, "", "Caches", (*visit).serverless},
		{"create-serverless", "", "Caches", (*visit).createServerless},
		{"global-datastores", "Resources", "Global datastores", (*visit).datastores},
		{"global-datastore", "", "Global datastores", (*visit).datastore},
		{"backups", "Resources", "Backups", (*visit).backups},
		{"parameter-groups", "Resources", "Parameter groups", (*visit).parameterGroups},
		{"parameter-group", "", "Parameter groups", (*visit).parameterGroup},
		{"users", "Access", "Users", (*visit).users},
		{"user", "", "Users", (*visit).user},
		{"user-groups", "Access", "User groups", (*visit).userGroups},
		{"user-group", "", "User groups", (*visit).userGroup},
		{"security-groups", "Access", "Security groups", (*visit).securityGroups},
		{"security-group", "", "Security groups", (*visit).securityGroup},
		{"alarms", "Monitoring", "Alarms", (*visit).alarms},
		{"events", "Monitoring", "Events", (*visit).events},
		{"logs", "Monitoring", "Logs", (*visit).logGroups},
		{"log-group", "", "Logs", (*visit).logGroup},
		{"hosts", "Service", "Hosts", (*visit).hosts},
		{"regions", "Service", "Regions", (*visit).regions},
		{"updates", "Service", "Updates", (*visit).updates},
		{"costs", "Service", "Costs", (*visit).costs},
	}
}

func menuOf(routes []route) (menu []page.Link) {
	group := ""
	for _, r := range routes {
		if r.group == "" {
			continue
		}
		if r.group != group {
			group, menu = r.group, append(menu, page.Link{Path: "#", Name: r.group})
		}
		menu = append(menu, page.Link{Path: r.path, Name: r.menu})
	}
	return menu
}
