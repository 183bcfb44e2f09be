// Package parameters maps ElastiCache's engine versions and parameters to server settings.
package parameters
