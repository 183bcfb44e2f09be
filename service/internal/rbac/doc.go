// Package rbac turns users and the restricted commands into ACL rules.
package rbac
