// Package sns has the generated actions and types of the SNS API for topics and subscriptions. Package api serves them.
package sns
