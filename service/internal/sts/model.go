// Package sts has the supported part of the API of the Security Token Service, which tools call to find their account.
package sts

import "github.com/cachesrv/cachesrv/service/api"

// Model is the API of STS.
var Model = &api.Model{
	Name: "STS", Version: "2011-06-15", Namespace: "https://sts.amazonaws.com/doc/2011-06-15/",
	Actions: []*api.Action{api.NewAction[GetCallerIdentityInput, GetCallerIdentityOutput]("GetCallerIdentity")},
}

type (
	GetCallerIdentityInput  struct{}
	GetCallerIdentityOutput struct{ UserId, Account, Arn string }
)
