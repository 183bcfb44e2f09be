// API errors.

package api

import (
	"errors"
	"fmt"
	"net/http"
)

// Error is an error response. SDKs distinguish errors by their code.
type Error struct {
	Name    string // its name in JSON and CBOR; "" for the code
	Code    string
	Message string
	Status  int // the HTTP status; 0 for 400
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// blame returns whether the client or the server is at fault.
func (e *Error) blame() string {
	if e.Status < http.StatusInternalServerError {
		return "Sender"
	}
	return "Receiver"
}

// Fault is a kind of error that the API knows.
type Fault struct {
	Name   string
	Code   string
	Status int
}

// New returns an error of this kind.
func (f Fault) New(format string, values ...any) *Error {
	return &Error{Name: f.Name, Code: f.Code, Message: fmt.Sprintf(format, values...), Status: f.Status}
}

// translate translates a validation error into this API's equivalent.
func (m *Model) translate(err error) error {
	var e *Error
	if !errors.As(err, &e) || e.Code != InvalidParameterValueException.Code || m.Invalid.Code == "" {
		return err
	}
	return &Error{Name: m.Invalid.Name, Code: m.Invalid.Code, Message: e.Message, Status: m.Invalid.Status}
}

// Errors that all of these APIs have, and that no model lists.
var (
	internalFailure       = Fault{"", "InternalFailure", http.StatusInternalServerError}
	notImplemented        = Fault{"", "NotImplemented", http.StatusNotImplemented}
	missingAction         = Fault{"", "MissingAction", http.StatusBadRequest}
	wrongMethod           = Fault{"", "InvalidRequest", http.StatusMethodNotAllowed}
	invalidAction         = Fault{"", "InvalidAction", http.StatusBadRequest}
	malformedQuery        = Fault{"", "MalformedQueryString", http.StatusBadRequest}
	unknownParameter      = Fault{"", "UnknownParameter", http.StatusBadRequest}
	serialization         = Fault{"", "SerializationException", http.StatusBadRequest}
	requestTooLarge       = Fault{"", "RequestEntityTooLarge", http.StatusRequestEntityTooLarge}
	accessDenied          = Fault{"", "AccessDenied", http.StatusForbidden}
	throttling            = Fault{"", "Throttling", http.StatusTooManyRequests}
	missingToken          = Fault{"", "MissingAuthenticationToken", http.StatusForbidden}
	incompleteSignature   = Fault{"", "IncompleteSignature", http.StatusBadRequest}
	invalidClientToken    = Fault{"", "InvalidClientTokenId", http.StatusForbidden}
	requestExpired        = Fault{"", "RequestExpired", http.StatusBadRequest}
	signatureDoesNotMatch = Fault{"", "SignatureDoesNotMatch", http.StatusForbidden}
)
