// The page of service updates.

package console

import (
	"cmp"
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) updates() (*screen, error) {
	updates, err := ask[api.ServiceUpdatesMessage](v, "", "DescribeServiceUpdates")
	if err != nil {
		return nil, err
	}
	actions, err := ask[api.UpdateActionsMessage](v, "", "DescribeUpdateActions", "ServiceUpdateStatus.member.1", "available")
	if err != nil {
		return nil, err
	}
	caches := &table{Columns: []string{"Cache", "State", "Nodes updated", "Update"}, Empty: "All caches run the installed version."}
	for i := range actions.UpdateActions {
		a := &actions.UpdateActions[i]
		of := summary{ID: cmp.Or(a.ReplicationGroupId, a.CacheClusterId), Kind: group}
		if a.ReplicationGroupId == "" {
			of.Kind = cluster
		}
		caches.add(linked(of.ID, of.url("")), status(a.UpdateActionStatus).noted(ago(a.UpdateActionStatusModifiedDate)), text(a.NodesUpdated), prose(a.ServiceUpdateName)).Actions = updateForms(a, of)
	}
	sections := []section{{Table: caches, Live: 3}}
	if len(updates.ServiceUpdates) > 0 {
		t := &table{Columns: []string{"Update", "State", "Installed (UTC)"}, Limit: 20}
		for _, u := range updates.ServiceUpdates {
			t.add(prose(u.ServiceUpdateName).noted(u.ServiceUpdateDescription), status(u.ServiceUpdateStatus), timestamp(u.ServiceUpdateReleaseDate))
		}
		sections = append(sections, section{Title: "Service updates", Table: t})
	}
	return &screen{Title: "Updates", Search: true, Sections: sections,
		About: "When a new version of cachesrv is installed, caches are updated in their maintenance windows, unless you apply or stop the update here."}, nil
}

func updateForms(a *api.UpdateAction, of summary) (list []form) {
	hidden := []string{"ServiceUpdateName", a.ServiceUpdateName, of.idMember() + "s.member.1", of.ID}
	if slices.Contains([]string{"not-applied", "stopped"}, a.UpdateActionStatus) {
		list = append(list, form{Action: "BatchApplyUpdateAction", Hidden: hidden, Button: "Apply now", Confirm: "Update " + of.ID + " now? Its nodes restart one at a time."})
	}
	if slices.Contains([]string{"not-applied", "waiting-to-start", "in-progress"}, a.UpdateActionStatus) {
		list = append(list, form{Action: "BatchStopUpdateAction", Hidden: hidden, Button: "Stop", Confirm: "Stop the update of " + of.ID + "? Its maintenance window does not resume it."})
	}
	return list
}

// unprocessed returns the error of a batch action, which succeeds even if it has refused a cache.
func unprocessed(out any) error {
	if results, is := out.(*api.UpdateActionResultsMessage); is && results != nil && len(results.UnprocessedUpdateActions) > 0 {
		first := results.UnprocessedUpdateActions[0]
		return api.Fault{Code: first.ErrorType}.New("%s", first.ErrorMessage)
	}
	return nil
}
