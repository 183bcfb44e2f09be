// Package rbac turns users and the allow list of commands into ACL rules.
package rbac
