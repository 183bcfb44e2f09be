// Package cloudwatch has the generated actions and types of the CloudWatch API for metrics and alarms. Package api
// serves them; see api.Server.Add.
package cloudwatch
