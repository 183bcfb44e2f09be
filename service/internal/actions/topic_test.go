//go:build linux

package actions

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

func TestReadOnlyKeyDoesNotSeeWebhookSecrets(t *testing.T) {
	s := statetest.New(t)
	hook := records.Subscription{ID: "1", Endpoint: subscriber.Endpoint{Protocol: "https", Address: "https://chat.example/hooks/sesame?key=sesame"}}
	if err := s.Update(func(s *state.State) error {
		return s.Topics().Put("alerts", &records.Topic{Name: "alerts", Subscriptions: []records.Subscription{hook}})
	}); err != nil {
		t.Fatal(err)
	}
	server := api.NewServer(nil, api.Options{ReadOnlyKeys: map[string]string{"VIEWER": "x"}}).Add(sns.Model, SNS(s))
	for action, form := range map[string]url.Values{
		"ListSubscriptions":         nil,
		"ListSubscriptionsByTopic":  {"TopicArn": {s.TopicARN("alerts")}},
		"GetSubscriptionAttributes": {"SubscriptionArn": {s.TopicARN("alerts") + ":1"}},
	} {
		for key, want := range map[string]string{"ADMIN": hook.Address, "VIEWER": "https://chat.example/****"} {
			out, err := server.Do(server.WithCaller(t.Context(), httptest.NewRequest(http.MethodGet, "/", nil), key), sns.Model.Version, action, form)
			if got := fmt.Sprint(out); err != nil || !strings.Contains(got, want) || key == "VIEWER" && strings.Contains(got, "sesame") {
				t.Errorf("%s by %s: %s, %v", action, key, got, err)
			}
		}
	}
}
