// Test support for the gateway and its front ends.

// Package gatewaytest runs a gateway and real Redis engines within a test's process.
package gatewaytest
