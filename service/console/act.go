// Performing the actions of a form.

package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// submit handles a POST. It returns the page to show instead of the form's, if any.
func (v *visit) submit() (next func(*visit) (*screen, error), err error) {
	if err := v.r.ParseForm(); err != nil {
		return nil, err
	}
	if v.r.PostForm.Get("_form") == creationForm {
		return v.submitCreation()
	}
	if err := v.act(); err != nil {
		return nil, err
	}
	if v.done == beingCreated || v.done == beingDeleted {
		v.moveTo("")
		return (*visit).caches, nil
	}
	return nil, nil
}

var errNotConfirmed = errors.New("The name that you typed does not match, so nothing was changed.") //nolint:staticcheck // it is shown as it is

// act performs the actions of a form, and passes each the non-empty fields that it accepts.
func (v *visit) act() error {
	form := url.Values{}
	for name, values := range v.r.PostForm {
		if value := strings.TrimSpace(values[len(values)-1]); value != "" {
			form.Set(name, value)
		}
	}
	if form.Get("_confirm") != form.Get("_name") {
		return errNotConfirmed
	}
	for _, translate := range translations {
		translate(form)
	}
	version, actions := form.Get("Version"), v.r.PostForm["Action"]
	maps.DeleteFunc(form, func(name string, _ []string) bool {
		return name == "Action" || name == "Version" || strings.HasPrefix(name, "_")
	})
	if len(actions) == 0 {
		actions = []string{""} // the API validates it
	}
	for _, action := range actions {
		action, members := resize(action, form), form
		if len(actions) > 1 {
			members = v.api.Members(version, action, form)
		}
		if err := v.perform(version, action, members); err != nil {
			return err
		}
	}
	return nil
}

// perform is the only place where the console changes the service. A change continues if the browser disconnects.
func (v *visit) perform(version, action string, members url.Values) error {
	v.done = ""
	out, err := v.api.Do(context.WithoutCancel(v.r.Context()), version, action, members)
	if err := cmp.Or(err, unprocessed(out)); err != nil {
		return err
	}
	v.done = cmp.Or(confirmations[action], "Done.")
	return nil
}

// translations convert fields that are not members of an action. Each ignores the forms that lack its fields.
var translations = []func(url.Values){unfold, emptyList, removeNodes, timeInUTC, portRange, nameIAMUser, serverlessMembers, emptyDescription}

// emptyDescription sends the description of a global datastore even if it is empty, so that it can be removed.
func emptyDescription(form url.Values) {
	const name = "GlobalReplicationGroupDescription"
	if form.Get("Action") == "ModifyGlobalReplicationGroup" && !form.Has(name) {
		form.Set(name, "")
	}
}

// emptyList sends the list that _list names even if none of its checkboxes is checked, so that it can be cleared.
func emptyList(form url.Values) {
	if name := form.Get("_list"); name != "" && len(membersOf(form, name)) == 0 {
		form.Set(name, "")
	}
}

// membersOf returns the sorted elements of a list in a form.
func membersOf(form url.Values, list string) (values []string) {
	for name := range form {
		if strings.HasPrefix(name, list+".member.") {
			values = append(values, form.Get(name))
		}
	}
	slices.Sort(values)
	return values
}

const (
	beingCreated = "The cache is being created."
	beingDeleted = "The cache is being deleted."
	modifying    = "Modification started."
)

// confirmations describe the completed or started action.
var confirmations = map[string]string{
	"CreateReplicationGroup":                   beingCreated,
	"CreateCacheCluster":                       beingCreated,
	"DeleteReplicationGroup":                   beingDeleted,
	"DeleteCacheCluster":                       beingDeleted,
	"ModifyReplicationGroup":                   modifying,
	"ModifyCacheCluster":                       modifying,
	"ModifyReplicationGroupShardConfiguration": modifying,
	"IncreaseReplicaCount":                     modifying,
	"DecreaseReplicaCount":                     modifying,
	"RebootCacheCluster":                       "Reboot started.",
	"TestFailover":                             "Failover test started: a replica replaces the primary.",

	"CreateServerlessCache":         beingCreated,
	"ModifyServerlessCache":         modifying,
	"DeleteServerlessCache":         beingDeleted,
	"CreateServerlessCacheSnapshot": "Backup started.",
	"DeleteServerlessCacheSnapshot": "Backup deleted.",

	"CreateSnapshot":                       "Backup started.",
	"DeleteSnapshot":                       "Backup deleted.",
	"RestoreReplicationGroupToPointInTime": "Restore started.",

	"CreateUser":      "User created. Add it to a user group to give it access to caches.",
	"ModifyUser":      "User modified.",
	"DeleteUser":      "User deleted.",
	"CreateUserGroup": "User group created.",
	"ModifyUserGroup": "User group modified.",
	"DeleteUserGroup": "User group deleted.",

	"CreateGlobalReplicationGroup":       "Global datastore created.",
	"ModifyGlobalReplicationGroup":       modifying,
	"FailoverGlobalReplicationGroup":     "Failover started.",
	"DisassociateGlobalReplicationGroup": "The secondary becomes an independent cache.",
	"DeleteGlobalReplicationGroup":       "Global datastore deleted.",
	"PairRegion":                         "Region paired. The link works once it has paired this one too.",
	"UnpairRegion":                       "Region unpaired.",

	"CreateCacheParameterGroup": "Parameter group created.",
	"ModifyCacheParameterGroup": "Parameter saved.",
	"ResetCacheParameterGroup":  "Reset to the default.",
	"DeleteCacheParameterGroup": "Parameter group deleted.",

	"CreateSecurityGroup":           "Security group created. It admits no client until you add a rule.",
	"DeleteSecurityGroup":           "Security group deleted.",
	"AuthorizeSecurityGroupIngress": "Rule added.",
	"RevokeSecurityGroupIngress":    "Rule revoked.",

	"PutRetentionPolicy":    "Retention set.",
	"DeleteRetentionPolicy": "All events are kept.",
	"DeleteLogGroup":        "Log group deleted.",

	"BatchApplyUpdateAction":             "Update started.",
	"BatchStopUpdateAction":              "Update stopped.",
	"PurchaseReservedCacheNodesOffering": "Nodes reserved.",

	"PutScalingPolicy":         "Auto scaling enabled.",
	"DeregisterScalableTarget": "Auto scaling disabled.",
	"PutMetricAlarm":           "Alarm saved. It is evaluated every minute.",
	"DeleteAlarms":             "Alarm deleted.",
	"CreateTopic":              "Topic created.",
	"DeleteTopic":              "Topic deleted.",
	"Subscribe":                "Subscription created.",
	"Unsubscribe":              "Subscription removed.",
}
