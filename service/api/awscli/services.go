// The supported services.

package awscli

import (
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/sts"
	"github.com/cachesrv/cachesrv/service/internal/tagging"
	"github.com/cachesrv/cachesrv/service/logs"
)

// service is a first argument of "aws".
type service struct {
	name    string
	model   *api.Model
	signing string // its name in signatures
}

var elasticache = &service{"elasticache", api.ElastiCache, "elasticache"}

var services = []*service{elasticache, {"cloudwatch", cloudwatch.Model, "monitoring"}, {"application-autoscaling", autoscaling.Model, "application-autoscaling"}, {"logs", logs.Model, "logs"}, {"sns", sns.Model, "sns"},
	{"ec2", ec2.Model, "ec2"}, {"sts", sts.Model, "sts"}, {"resourcegroupstaggingapi", tagging.Model, "tagging"}}

func findService(name string) *service {
	for _, s := range services {
		if s.name == name {
			return s
		}
	}
	return nil
}

func serviceNames() (list []string) {
	for _, s := range services {
		list = append(list, s.name)
	}
	return list
}

// variable returns the environment variable with the endpoint for this service.
func (s *service) variable() string {
	return "AWS_ENDPOINT_URL_" + strings.ReplaceAll(strings.ToUpper(s.model.Name), " ", "_")
}

func (s *service) findVerb(verb string) *api.Action {
	for _, a := range s.model.Actions {
		if optionName(a.Name) == verb {
			return a
		}
	}
	return nil
}

func (s *service) verbs() (list []string) {
	for _, a := range s.model.Actions {
		list = append(list, optionName(a.Name))
	}
	return list
}

// renamed are the options that the AWS CLI names differently from their members, because of a conflict with
// --endpoint-url.
var renamed = map[string]string{"Endpoint": "notification-endpoint"}

// paging describes the pagination of an action, or returns nil. Some services have no parameter for the page size.
func paging(a *api.Action) (p *api.Paging, lists []string) {
	if p := a.Paging(); p != nil {
		return p, []string{p.List}
	}
	_, in := a.In.FieldByName("NextToken")
	_, out := a.FullOut().FieldByName("NextToken")
	if !in || !out {
		return nil, nil
	}
	p = &api.Paging{Marker: "NextToken"}
	for _, name := range []string{"MaxRecords", "MaxDatapoints"} {
		if _, is := a.In.FieldByName(name); is {
			p.Limit = name
		}
	}
	for _, m := range api.MembersOf(a.FullOut()) {
		if m.Item != "" {
			lists = append(lists, m.Name)
		}
	}
	p.List = lists[0]
	if a.Name == "DescribeAlarms" {
		p.List = "MetricAlarms" // the others are composite ones
	}
	return p, lists
}
