// Package actions implements the actions of ElastiCache and the related APIs.
//
// An action that changes something validates the request and writes records in one transaction. Requests to nodes
// are made before it begins. The controllers do the rest. Functions that are named render build responses.
package actions
