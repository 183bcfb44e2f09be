//go:build linux

// SNS's actions about topics and those who subscribe to them.

package service

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

// TopicActions are what the service can do of SNS's API.
func (s *Service) TopicActions() api.Table {
	return api.Table{
		"CreateTopic":               api.Handle(s.createTopic),
		"DeleteTopic":               api.Handle(s.deleteTopic),
		"ListTopics":                api.Handle(s.listTopics),
		"GetTopicAttributes":        api.Handle(s.getTopicAttributes),
		"SetTopicAttributes":        api.Handle(s.setTopicAttributes),
		"Subscribe":                 api.Handle(s.subscribe),
		"Unsubscribe":               api.Handle(s.unsubscribe),
		"ListSubscriptions":         api.Handle(s.listSubscriptions),
		"ListSubscriptionsByTopic":  api.Handle(s.listSubscriptionsByTopic),
		"GetSubscriptionAttributes": api.Handle(s.getSubscriptionAttributes),
		"SetSubscriptionAttributes": api.Handle(s.setSubscriptionAttributes),
		"Publish":                   api.Handle(s.publishMessage),
		"ListTagsForResource":       api.Handle(s.listTagsOfTopic),
		"TagResource":               api.Handle(s.tagTopic),
		"UntagResource":             api.Handle(s.untagTopic),
	}
}

var topicName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,240}$`)

func wrongTopic(format string, values ...any) error {
	return sns.InvalidParameterException.New("Invalid parameter: "+format, values...)
}

func topicNotFound() error { return sns.NotFoundException.New("Topic does not exist") }

// featuresOff are the attributes of features that topics do not have, with the value that turns each off. Terraform sends them.
var featuresOff = map[string]string{
	"FifoTopic": "false", "ContentBasedDeduplication": "false", "TracingConfig": "PassThrough", "KmsMasterKeyId": "", "DeliveryPolicy": "", "ArchivePolicy": "",
}

var feedbackAttribute = regexp.MustCompile(`^(Application|Firehose|HTTP|Lambda|SQS)(SuccessFeedbackSampleRate|(Success|Failure)FeedbackRoleArn)$`)

const maxPolicy = 30 << 10

// setAttribute changes what can be changed of a topic. A Policy is stored and not evaluated: the service has one account,
// and whoever may call its API may do everything. A sample rate has no effect without a role, as in SNS, and there are no roles.
func (t *topic) setAttribute(name, value string) error {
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
		return wrongTopic("AttributeName: topics support DisplayName, SignatureVersion (1 or 2), Policy (JSON) and sample rates (0 to 100), not %s with the value %.100q", name, value)
	}
	return nil
}

// defaultPolicy allows everything to the account that owns a topic.
func defaultPolicy(arn string) string {
	return fmt.Sprintf(`{"Version":"2008-10-17","Id":"__default_policy_ID","Statement":[{"Sid":"__default_statement_ID","Effect":"Allow","Principal":{"AWS":"*"},`+
		`"Action":"SNS:*","Resource":%q,"Condition":{"StringEquals":{"AWS:SourceOwner":%q}}}]}`, arn, account)
}

func (s *Service) createTopic(_ context.Context, in *sns.CreateTopicInput) (*sns.CreateTopicOutput, error) {
	if !topicName.MatchString(in.Name) {
		return nil, wrongTopic("Topic Name: must have up to 240 letters, digits, - and _, not %q", in.Name)
	}
	t := &topic{Name: in.Name, Signature: "1", Tags: map[string]string{}}
	for name, value := range in.Attributes {
		if err := t.setAttribute(name, value); err != nil {
			return nil, err
		}
	}
	for _, tag := range in.Tags {
		t.Tags[tag.Key] = tag.Value
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &sns.CreateTopicOutput{TopicArn: s.topicARN(t.Name)}
	if s.topics.rows[t.Name] != nil {
		return out, nil // as the original: making it again is no error
	}
	return out, s.topics.put(t.Name, t)
}

func (s *Service) deleteTopic(_ context.Context, in *sns.DeleteTopicInput) (*sns.DeleteTopicOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.topicOf(in.TopicArn); t != nil {
		return nil, s.topics.remove(t.Name)
	}
	return nil, nil
}

func (s *Service) listTopics(context.Context, *sns.ListTopicsInput) (*sns.ListTopicsOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &sns.ListTopicsOutput{}
	for _, t := range s.topics.all() {
		out.Topics = append(out.Topics, sns.Topic{TopicArn: s.topicARN(t.Name)})
	}
	return out, nil
}

func (s *Service) getTopicAttributes(_ context.Context, in *sns.GetTopicAttributesInput) (*sns.GetTopicAttributesOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topicOf(in.TopicArn)
	if t == nil {
		return nil, topicNotFound()
	}
	attributes := map[string]string{
		"Policy": defaultPolicy(in.TopicArn), "TopicArn": in.TopicArn, "Owner": account, "DisplayName": t.Title, "SignatureVersion": t.Signature,
		"SubscriptionsConfirmed": strconv.Itoa(len(t.Subscriptions)), "SubscriptionsPending": "0", "SubscriptionsDeleted": "0",
	}
	maps.Copy(attributes, t.Attributes)
	return &sns.GetTopicAttributesOutput{Attributes: attributes}, nil
}

// changeTopic is change with SNS's error for a topic that is not there.
func (s *Service) changeTopic(arn string, f func(t *topic) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topicOf(arn)
	if t == nil {
		return topicNotFound()
	}
	_, err := s.topics.change(t.Name, f)
	return err
}

func (s *Service) setTopicAttributes(_ context.Context, in *sns.SetTopicAttributesInput) (*sns.SetTopicAttributesOutput, error) {
	return nil, s.changeTopic(in.TopicArn, func(t *topic) error { return t.setAttribute(in.AttributeName, in.AttributeValue) })
}

// subscribe takes only those whom the operator has allowed. That is the consent that SNS asks the subscriber for, so there is no confirmation.
func (s *Service) subscribe(_ context.Context, in *sns.SubscribeInput) (*sns.SubscribeOutput, error) {
	allowed, err := s.allowed()
	if err != nil {
		return nil, err
	}
	one := subscription{ID: api.NewID(), Endpoint: subscriber.Endpoint{Protocol: in.Protocol, Address: in.Endpoint}}
	if err := allowed.Check(one.Endpoint); err != nil {
		return nil, wrongTopic("Endpoint: %v", err)
	}
	for name, value := range in.Attributes {
		if err := one.setAttribute(name, value); err != nil {
			return nil, err
		}
	}
	err = s.changeTopic(in.TopicArn, func(t *topic) error {
		if at := slices.IndexFunc(t.Subscriptions, func(old subscription) bool { return old.Endpoint == one.Endpoint }); at >= 0 {
			one = t.Subscriptions[at] // subscribing again is no error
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

func (one *subscription) setAttribute(name, value string) error {
	if is, err := strconv.ParseBool(value); name == "RawMessageDelivery" && err == nil {
		one.Raw = is
		return nil
	}
	if value == "" && slices.Contains([]string{"DeliveryPolicy", "FilterPolicy", "RedrivePolicy", "ReplayPolicy", "SubscriptionRoleArn"}, name) {
		return nil // it turns off what is not there
	}
	return wrongTopic("AttributeName: subscriptions support only RawMessageDelivery (true or false), not %s", name)
}

// changeSubscription has f change or remove the one that an ARN names.
func (s *Service) changeSubscription(arn string, f func(t *topic, at int) error) error {
	end := strings.LastIndexByte(arn, ':')
	return s.changeTopic(arn[:max(end, 0)], func(t *topic) error {
		at := slices.IndexFunc(t.Subscriptions, func(one subscription) bool { return one.ID == arn[end+1:] })
		if at < 0 {
			return sns.NotFoundException.New("Subscription does not exist")
		}
		return f(t, at)
	})
}

func (s *Service) unsubscribe(_ context.Context, in *sns.UnsubscribeInput) (*sns.UnsubscribeOutput, error) {
	return nil, s.changeSubscription(in.SubscriptionArn, func(t *topic, at int) error {
		t.Subscriptions = slices.Delete(t.Subscriptions, at, at+1)
		return nil
	})
}

func (s *Service) setSubscriptionAttributes(_ context.Context, in *sns.SetSubscriptionAttributesInput) (*sns.SetSubscriptionAttributesOutput, error) {
	return nil, s.changeSubscription(in.SubscriptionArn, func(t *topic, at int) error {
		return t.Subscriptions[at].setAttribute(in.AttributeName, in.AttributeValue)
	})
}

// subscriptions are all of some topics.
func (s *Service) subscriptions(of ...*topic) (list []sns.Subscription) {
	for _, t := range of {
		for _, one := range t.Subscriptions {
			arn := s.topicARN(t.Name)
			list = append(list, sns.Subscription{SubscriptionArn: arn + ":" + one.ID, Owner: account, Protocol: one.Protocol, Endpoint: one.Address, TopicArn: arn})
		}
	}
	return list
}

func (s *Service) listSubscriptions(context.Context, *sns.ListSubscriptionsInput) (*sns.ListSubscriptionsOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &sns.ListSubscriptionsOutput{Subscriptions: s.subscriptions(s.topics.all()...)}, nil
}

func (s *Service) listSubscriptionsByTopic(_ context.Context, in *sns.ListSubscriptionsByTopicInput) (*sns.ListSubscriptionsByTopicOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topicOf(in.TopicArn)
	if t == nil {
		return nil, topicNotFound()
	}
	return &sns.ListSubscriptionsByTopicOutput{Subscriptions: s.subscriptions(t)}, nil
}

func (s *Service) getSubscriptionAttributes(_ context.Context, in *sns.GetSubscriptionAttributesInput) (*sns.GetSubscriptionAttributesOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.topics.all() {
		for i, one := range s.subscriptions(t) {
			if one.SubscriptionArn == in.SubscriptionArn {
				return &sns.GetSubscriptionAttributesOutput{Attributes: map[string]string{
					"SubscriptionArn": one.SubscriptionArn, "TopicArn": one.TopicArn, "Owner": account, "Protocol": one.Protocol, "Endpoint": one.Endpoint,
					"PendingConfirmation": "false", "ConfirmationWasAuthenticated": "true", "RawMessageDelivery": strconv.FormatBool(t.Subscriptions[i].Raw),
				}}, nil
			}
		}
	}
	return nil, sns.NotFoundException.New("Subscription does not exist")
}

const messageMost = 256 << 10

func (s *Service) publishMessage(_ context.Context, in *sns.PublishInput) (*sns.PublishOutput, error) {
	arn := in.TopicArn
	if arn == "" {
		arn = in.TargetArn
	}
	switch {
	case in.PhoneNumber != "" || arn == "":
		return nil, wrongTopic("TopicArn: cachesrv can publish only to topics")
	case len(in.Message) > messageMost:
		return nil, wrongTopic("Message too long: the limit is %d bytes", messageMost)
	case len(in.Subject) > 100 || strings.ContainsFunc(in.Subject, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return nil, wrongTopic("Subject: must have at most 100 characters and no line breaks")
	}
	texts := map[string]string{"default": in.Message}
	if in.MessageStructure == "json" {
		clear(texts)
		if err := json.Unmarshal([]byte(in.Message), &texts); err != nil || texts["default"] == "" {
			return nil, wrongTopic("Message Structure - the message must be a JSON object of strings with a \"default\" entry")
		}
	}
	attributes := map[string]subscriber.Attribute{}
	for name, a := range in.MessageAttributes {
		attributes[name] = subscriber.Attribute{Type: a.DataType, Value: a.StringValue + a.BinaryValue} // there is one of them
	}
	if !s.HasTopic(arn) {
		return nil, topicNotFound()
	}
	id, err := s.publishAs(arn, in.Subject, func(protocol string) string {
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

func (s *Service) listTagsOfTopic(_ context.Context, in *sns.ListTagsForResourceInput) (*sns.ListTagsForResourceOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topicOf(in.ResourceArn)
	if t == nil {
		return nil, sns.ResourceNotFoundException.New("Resource does not exist")
	}
	out := &sns.ListTagsForResourceOutput{}
	for _, key := range slices.Sorted(maps.Keys(t.Tags)) {
		out.Tags = append(out.Tags, sns.Tag{Key: key, Value: t.Tags[key]})
	}
	return out, nil
}

func (s *Service) tagTopic(_ context.Context, in *sns.TagResourceInput) (*sns.TagResourceOutput, error) {
	return nil, s.changeTopic(in.ResourceArn, func(t *topic) error {
		if t.Tags == nil {
			t.Tags = map[string]string{}
		}
		for _, tag := range in.Tags {
			t.Tags[tag.Key] = tag.Value
		}
		return nil
	})
}

func (s *Service) untagTopic(_ context.Context, in *sns.UntagResourceInput) (*sns.UntagResourceOutput, error) {
	return nil, s.changeTopic(in.ResourceArn, func(t *topic) error {
		for _, key := range in.TagKeys {
			delete(t.Tags, key)
		}
		return nil
	})
}
