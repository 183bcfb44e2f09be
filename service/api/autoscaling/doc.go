// Package autoscaling has the generated actions and types of the Application Auto Scaling API. Package api serves them.
package autoscaling
