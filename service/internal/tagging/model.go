// Package tagging has the supported part of the Resource Groups Tagging API, with which exporters discover resources.
package tagging

import "github.com/cachesrv/cachesrv/service/api"

// Invalid is the error for a malformed request.
var Invalid = api.Fault{Code: "InvalidParameterException"}

// Model is the tagging API.
var Model = &api.Model{
	Name: "Resource Groups Tagging API", Version: "2017-01-26", Target: "ResourceGroupsTaggingAPI_20170126", Invalid: Invalid,
	Actions: []*api.Action{api.NewAction[GetResourcesInput, GetResourcesOutput]("GetResources")},
}

type (
	GetResourcesInput struct {
		PaginationToken          string
		TagFilters               []TagFilter `item:"member"`
		ResourcesPerPage         *int
		ResourceTypeFilters      []string `item:"member"`
		ResourceARNList          []string `item:"member"`
		IncludeComplianceDetails *bool
	}
	GetResourcesOutput struct {
		PaginationToken        string               `always:"true"`
		ResourceTagMappingList []ResourceTagMapping `item:"member"`
	}
	TagFilter struct {
		Key    string   `required:"true"`
		Values []string `item:"member"`
	}
	ResourceTagMapping struct {
		ResourceARN string
		Tags        []api.Tag `item:"member"`
	}
)
