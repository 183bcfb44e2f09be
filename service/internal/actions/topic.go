//go:build linux

// The SNS actions for topics and subscriptions.

package actions

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

// SNS returns the supported actions of SNS.
func SNS(s *state.State) api.Table {
	return api.Table{
		"CreateTopic":               handle(s, createTopic),
		"DeleteTopic":               handle(s, deleteTopic),
		"ListTopics":                handle(s, listTopics),
		"GetTopicAttributes":        handle(s, getTopicAttributes),
		"SetTopicAttributes":        handle(s, setTopicAttributes),
		"Subscribe":                 handle(s, subscribe),
		"Unsubscribe":               handle(s, unsubscribe),
		"ListSubscriptions":         handle(s, listSubscriptions),
		"ListSubscriptionsByTopic":  handle(s, listSubscriptionsByTopic),
		"GetSubscriptionAttributes": handle(s, getSubscriptionAttributes),
		"SetSubscriptionAttributes": handle(s, setSubscriptionAttributes),
		"Publish":                   handle(s, publishMessage),
		"ListTagsForResource":       handle(s, listTagsOfTopic),
		"TagResource":               handle(s, tagTopic),
		"UntagResource":             handle(s, untagTopic),
	}
}

var topicName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,240}$`)

func invalidTopicParameter(format string, values ...any) error {
	return sns.InvalidParameterException.New("Invalid parameter: "+format, values...)
}

func topicNotFound() error { return sns.NotFoundException.New("Topic does not exist") }

// featuresOff are the attributes of features that topics do not have, with the value that turns each off. Terraform
// sends them.
var featuresOff = map[string]string{
	"FifoTopic": "false", "ContentBasedDeduplication": "false", "TracingConfig": "PassThrough", "KmsMasterKeyId": "", "DeliveryPolicy": "", "ArchivePolicy": "",
}

var feedbackAttribute = regexp.MustCompile(`^(Application|Firehose|HTTP|Lambda|SQS)(SuccessFeedbackSampleRate|(Success|Failure)FeedbackRoleArn)$`)

const maxPolicy = 30 << 10

// setTopicAttribute sets an attribute of a topic. A Policy is stored but not evaluated: the service has one account,
// and every authenticated caller has full access. A sample rate has no effect without a role, as in SNS, and there are
// no roles.
func setTopicAttribute(t *records.Topic, name, value string) error {
	off, isFeature := featuresOff[name]
	rate, notNumber := strconv.Atoi(value)
	switch feedback := feedbackAttribute.MatchString(name); {
	case name == "DisplayName" && len(value) <= 100:
		t.Title = value
	case name == "SignatureVersion" && (value == "1" || value == "2"):
		t.Signature = value
	case value == "" && (isFeature || feedback || name == "Policy"):
		delete(t.Attributes, name)
	case isFeature && value == off, feedback && strings.HasSuffix(name, "Rate") && notNumber == nil && rate >= 0 && rate <= 100,
		name == "Policy" && len(value) <= maxPolicy && json.Valid([]byte(value)) && strings.HasPrefix(strings.TrimSpace(value), "{"):
		if t.Attributes == nil {
			t.Attributes = map[string]string{}
		}
		t.Attributes[name] = value
	default:
		return invalidTopicParameter("AttributeName: topics support DisplayName, SignatureVersion (1 or 2), Policy (JSON) and sample rates (0 to 100), not %s with the value %.100q", name, value)
	}
	return nil
}

// defaultPolicy allows everything to the account that owns a topic.
func defaultPolicy(arn string) string {
	return fmt.Sprintf(`{"Version":"2008-10-17","Id":"__default_policy_ID","Statement":[{"Sid":"__default_statement_ID","Effect":"Allow","Principal":{"AWS":"*"},`+
		`"Action":"SNS:*","Resource":%q,"Condition":{"StringEquals":{"AWS:SourceOwner":%q}}}]}`, arn, state.Account)
}

func createTopic(_ context.Context, s *state.State, in *sns.CreateTopicInput) (_ *sns.CreateTopicOutput, err error) {
	if !topicName.MatchString(in.Name) {
		return nil, invalidTopicParameter("Topic Name: must have up to 240 letters, digits, - and _, not %q", in.Name)
	}
	t := &records.Topic{Name: in.Name, Signature: "1", Tags: map[string]string{}}
	for name, value := range in.Attributes {
		if err := setTopicAttribute(t, name, value); err != nil {
			return nil, err
		}
	}
	for _, tag := range in.Tags {
		t.Tags[tag.Key] = tag.Value
	}
	s = s.Begin()
	defer s.End(&err)
	out := &sns.CreateTopicOutput{TopicArn: s.TopicARN(t.Name)}
	if s.Topics().Rows[t.Name] != nil {
		return out, nil // idempotent, as in SNS
	}
	return out, s.Topics().Put(t.Name, t)
}

func deleteTopic(_ context.Context, s *state.State, in *sns.DeleteTopicInput) (_ *sns.DeleteTopicOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	if t := s.TopicOf(in.TopicArn); t != nil {
		return nil, s.Topics().Remove(t.Name)
	}
	return nil, nil
}

func listTopics(_ context.Context, s *state.State, _ *sns.ListTopicsInput) (*sns.ListTopicsOutput, error) {
	out := &sns.ListTopicsOutput{}
	for _, t := range s.Topics().All() {
		out.Topics = append(out.Topics, sns.Topic{TopicArn: s.TopicARN(t.Name)})
	}
	return out, nil
}

func getTopicAttributes(_ context.Context, s *state.State, in *sns.GetTopicAttributesInput) (*sns.GetTopicAttributesOutput, error) {
	s = s.Pin()
	t := s.TopicOf(in.TopicArn)
	if t == nil {
		return nil, topicNotFound()
	}
	attributes := map[string]string{
		"Policy": defaultPolicy(in.TopicArn), "TopicArn": in.TopicArn, "Owner": state.Account, "DisplayName": t.Title, "SignatureVersion": t.Signature,
		"SubscriptionsConfirmed": strconv.Itoa(len(t.Subscriptions)), "SubscriptionsPending": "0", "SubscriptionsDeleted": "0",
	}
	maps.Copy(attributes, t.Attributes)
	return &sns.GetTopicAttributesOutput{Attributes: attributes}, nil
}

// changeTopic applies f to a topic, or returns SNS's error if there is none.
func changeTopic(s *state.State, arn string, f func(t *records.Topic) error) (err error) {
	s = s.Begin()
	defer s.End(&err)
	t := s.TopicOf(arn)
	if t == nil {
		return topicNotFound()
	}
	_, err = s.Topics().Change(t.Name, f)
	return err
}

func setTopicAttributes(_ context.Context, s *state.State, in *sns.SetTopicAttributesInput) (*sns.SetTopicAttributesOutput, error) {
	return nil, changeTopic(s, in.TopicArn, func(t *records.Topic) error { return setTopicAttribute(t, in.AttributeName, in.AttributeValue) })
}

// subscribe accepts only endpoints that the operator has allowed. That replaces the confirmation by the subscriber in
// SNS.
func subscribe(_ context.Context, s *state.State, in *sns.SubscribeInput) (*sns.SubscribeOutput, error) {
	allowed, err := s.AllowedSubscribers()
	if err != nil {
		return nil, err
	}
	one := records.Subscription{ID: api.NewID(), Endpoint: subscriber.Endpoint{Protocol: in.Protocol, Address: in.Endpoint}}
	if err := allowed.Check(one.Endpoint); err != nil {
		return nil, invalidTopicParameter("Endpoint: %v", err)
	}
	for name, value := range in.Attributes {
		if err := setSubscriptionAttribute(&one, name, value); err != nil {
			return nil, err
		}
	}
	err = changeTopic(s, in.TopicArn, func(t *records.Topic) error {
		if at := slices.IndexFunc(t.Subscriptions, func(old records.Subscription) bool { return old.Endpoint == one.Endpoint }); at >= 0 {
			one = t.Subscriptions[at] // idempotent
		} else {
			t.Subscriptions = append(t.Subscriptions, one)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &sns.SubscribeOutput{SubscriptionArn: in.TopicArn + ":" + one.ID}, nil
}

func setSubscriptionAttribute(one *records.Subscription, name, value string) error {
	if is, err := strconv.ParseBool(value); name == "RawMessageDelivery" && err == nil {
		one.Raw = is
		return nil
	}
	if value == "" && slices.Contains([]string{"DeliveryPolicy", "FilterPolicy", "RedrivePolicy", "ReplayPolicy", "SubscriptionRoleArn"}, name) {
		return nil // disables a feature that does not exist
	}
	return invalidTopicParameter("AttributeName: subscriptions support only RawMessageDelivery (true or false), not %s", name)
}

// changeSubscription calls f to modify or remove the subscription with an ARN.
func changeSubscription(s *state.State, arn string, f func(t *records.Topic, at int) error) error {
	end := strings.LastIndexByte(arn, ':')
	return changeTopic(s, arn[:max(end, 0)], func(t *records.Topic) error {
		at := slices.IndexFunc(t.Subscriptions, func(one records.Subscription) bool { return one.ID == arn[end+1:] })
		if at < 0 {
			return sns.NotFoundException.New("Subscription does not exist")
		}
		return f(t, at)
	})
}

func unsubscribe(_ context.Context, s *state.State, in *sns.UnsubscribeInput) (*sns.UnsubscribeOutput, error) {
	return nil, changeSubscription(s, in.SubscriptionArn, func(t *records.Topic, at int) error {
		t.Subscriptions = slices.Delete(t.Subscriptions, at, at+1)
		return nil
	})
}

func setSubscriptionAttributes(_ context.Context, s *state.State, in *sns.SetSubscriptionAttributesInput) (*sns.SetSubscriptionAttributesOutput, error) {
	return nil, changeSubscription(s, in.SubscriptionArn, func(t *records.Topic, at int) error {
		return setSubscriptionAttribute(&t.Subscriptions[at], in.AttributeName, in.AttributeValue)
	})
}

// visibleAddress hides the path and the query of a webhook from a read-only caller, because they often are its secret.
func visibleAddress(ctx context.Context, e subscriber.Endpoint) string {
	if !api.CallerOf(ctx).ReadOnly() || !strings.HasPrefix(e.Protocol, "http") {
		return e.Address
	}
	host := ""
	if at, err := url.Parse(e.Address); err == nil {
		host = at.Host
	}
	return e.Protocol + "://" + host + "/****"
}

// renderSubscriptions returns the subscriptions of some topics.
func renderSubscriptions(ctx context.Context, s *state.State, of ...*records.Topic) (list []sns.Subscription) {
	for _, t := range of {
		for _, one := range t.Subscriptions {
			arn := s.TopicARN(t.Name)
			list = append(list, sns.Subscription{SubscriptionArn: arn + ":" + one.ID, Owner: state.Account, Protocol: one.Protocol, Endpoint: visibleAddress(ctx, one.Endpoint), TopicArn: arn})
		}
	}
	return list
}

func listSubscriptions(ctx context.Context, s *state.State, _ *sns.ListSubscriptionsInput) (*sns.ListSubscriptionsOutput, error) {
	s = s.Pin()
	return &sns.ListSubscriptionsOutput{Subscriptions: renderSubscriptions(ctx, s, s.Topics().All()...)}, nil
}

func listSubscriptionsByTopic(ctx context.Context, s *state.State, in *sns.ListSubscriptionsByTopicInput) (*sns.ListSubscriptionsByTopicOutput, error) {
	s = s.Pin()
	t := s.TopicOf(in.TopicArn)
	if t == nil {
		return nil, topicNotFound()
	}
	return &sns.ListSubscriptionsByTopicOutput{Subscriptions: renderSubscriptions(ctx, s, t)}, nil
}

func getSubscriptionAttributes(ctx context.Context, s *state.State, in *sns.GetSubscriptionAttributesInput) (*sns.GetSubscriptionAttributesOutput, error) {
	s = s.Pin()
	for _, t := range s.Topics().All() {
		for i, one := range renderSubscriptions(ctx, s, t) {
			if one.SubscriptionArn == in.SubscriptionArn {
				return &sns.GetSubscriptionAttributesOutput{Attributes: map[string]string{
					"SubscriptionArn": one.SubscriptionArn, "TopicArn": one.TopicArn, "Owner": state.Account, "Protocol": one.Protocol, "Endpoint": one.Endpoint,
					"PendingConfirmation": "false", "ConfirmationWasAuthenticated": "true", "RawMessageDelivery": strconv.FormatBool(t.Subscriptions[i].Raw),
				}}, nil
			}
		}
	}
	return nil, sns.NotFoundException.New("Subscription does not exist")
}

const maxMessageSize = 256 << 10

func publishMessage(_ context.Context, s *state.State, in *sns.PublishInput) (*sns.PublishOutput, error) {
	arn := in.TopicArn
	if arn == "" {
		arn = in.TargetArn
	}
	switch {
	case in.PhoneNumber != "" || arn == "":
		return nil, invalidTopicParameter("TopicArn: cachesrv can publish only to topics")
	case len(in.Message) > maxMessageSize:
		return nil, invalidTopicParameter("Message too long: the limit is %d bytes", maxMessageSize)
	case len(in.Subject) > 100 || strings.ContainsFunc(in.Subject, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return nil, invalidTopicParameter("Subject: must have at most 100 characters and no line breaks")
	}
	texts := map[string]string{"default": in.Message}
	if in.MessageStructure == "json" {
		clear(texts)
		if err := json.Unmarshal([]byte(in.Message), &texts); err != nil || texts["default"] == "" {
			return nil, invalidTopicParameter("Message Structure - the message must be a JSON object of strings with a \"default\" entry")
		}
	}
	attributes := map[string]subscriber.Attribute{}
	for name, a := range in.MessageAttributes {
		// Only one of them is set.
		attributes[name] = subscriber.Attribute{Type: a.DataType, Value: a.StringValue + a.BinaryValue}
	}
	if !s.HasTopic(arn) {
		return nil, topicNotFound()
	}
	id, err := s.PublishMessage(arn, in.Subject, func(protocol string) string {
		if text, is := texts[protocol]; is {
			return text
		}
		return texts["default"]
	}, attributes)
	if err != nil {
		return nil, sns.ThrottledException.New("%v", err)
	}
	return &sns.PublishOutput{MessageId: id}, nil
}

func listTagsOfTopic(_ context.Context, s *state.State, in *sns.ListTagsForResourceInput) (*sns.ListTagsForResourceOutput, error) {
	s = s.Pin()
	t := s.TopicOf(in.ResourceArn)
	if t == nil {
		return nil, sns.ResourceNotFoundException.New("Resource does not exist")
	}
	out := &sns.ListTagsForResourceOutput{}
	for _, key := range slices.Sorted(maps.Keys(t.Tags)) {
		out.Tags = append(out.Tags, sns.Tag{Key: key, Value: t.Tags[key]})
	}
	return out, nil
}

func tagTopic(_ context.Context, s *state.State, in *sns.TagResourceInput) (*sns.TagResourceOutput, error) {
	return nil, changeTopic(s, in.ResourceArn, func(t *records.Topic) error {
		if t.Tags == nil {
			t.Tags = map[string]string{}
		}
		for _, tag := range in.Tags {
			t.Tags[tag.Key] = tag.Value
		}
		return nil
	})
}

func untagTopic(_ context.Context, s *state.State, in *sns.UntagResourceInput) (*sns.UntagResourceOutput, error) {
	return nil, changeTopic(s, in.ResourceArn, func(t *records.Topic) error {
		for _, key := range in.TagKeys {
			delete(t.Tags, key)
		}
		return nil
	})
}
