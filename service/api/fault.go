// Errors, as callers get them.

package api

import (
	"errors"
	"fmt"
	"net/http"
)

// Error is what a caller is told. SDKs tell errors apart by the code.
type Error struct {
	Name    string // what it is called in JSON and CBOR; "" is the code
	Code    string
	Message string
	Status  int // of HTTP; 0 is 400
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// blame says who has to do something about it.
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

// New makes an error of this kind.
func (f Fault) New(format string, values ...any) *Error {
	return &Error{Name: f.Name, Code: f.Code, Message: fmt.Sprintf(format, values...), Status: f.Status}
}

// inItsWords has an error about a request that is wrong in itself say so as this API does.
func (m *Model) inItsWords(err error) error {
	var e *Error
	if !errors.As(err, &e) || e.Code != InvalidParameterValueException.Code || m.Invalid.Code == "" {
		return err
	}
	return &Error{Name: m.Invalid.Name, Code: m.Invalid.Code, Message: e.Message, Status: m.Invalid.Status}
}

// Errors that every API of this family has, and no model lists.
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
