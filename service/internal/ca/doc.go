// Package ca is the certificate authority for encryption in transit.
package ca
