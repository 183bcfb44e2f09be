package cloudwatch

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/cachesrv/cachesrv/service/api"
)

var moment = time.Date(2026, 1, 2, 3, 4, 5, 5e8, time.UTC)

// asked is the input of all three requests of the test.
var asked = GetMetricDataInput{
	StartTime: moment, EndTime: moment.Add(time.Hour).Truncate(time.Second), ScanBy: "TimestampAscending",
	MetricDataQueries: []MetricDataQuery{
		{Id: "m1", ReturnData: new(true), MetricStat: &MetricStat{Metric: &Metric{Namespace: "AWS/ElastiCache", MetricName: "CacheHits", Dimensions: []Dimension{{"CacheClusterId", "shop-001"}}}, Period: 60, Stat: "Sum"}},
		{Id: "e1", Expression: "m1 * 2"},
	},
}

var queries = []any{
	map[string]any{"Id": "m1", "ReturnData": true, "MetricStat": map[string]any{"Period": 60, "Stat": "Sum", "Metric": map[string]any{
		"Namespace": "AWS/ElastiCache", "MetricName": "CacheHits", "Dimensions": []any{map[string]any{"Name": "CacheClusterId", "Value": "shop-001"}},
	}}},
	map[string]any{"Id": "e1", "Expression": "m1 * 2"},
}

// input returns that input as a tree, with times in a wire format.
func input(timeOf func(time.Time) any) map[string]any {
	return map[string]any{"StartTime": timeOf(asked.StartTime), "EndTime": timeOf(asked.EndTime), "ScanBy": asked.ScanBy, "MetricDataQueries": queries}
}

func seconds(t time.Time) any { return float64(t.UnixMilli()) / 1000 }

// ask sends a request to a server with both APIs, and returns the status, content type and body.
func ask(t *testing.T, heard *GetMetricDataInput, path string, header map[string]string, body []byte) (status int, kind string, answer []byte) {
	t.Helper()
	table := api.Table{
		"GetMetricData": api.Handle(func(_ context.Context, in *GetMetricDataInput) (*GetMetricDataOutput, error) {
			*heard = *in
			if len(in.MetricDataQueries) == 0 {
				return nil, InvalidParameterValueException.New("nothing is asked")
			}
			return &GetMetricDataOutput{MetricDataResults: []MetricDataResult{{Id: "m1", Label: "CacheHits", Timestamps: []time.Time{moment}, Values: []float64{3}}}}, nil
		}),
	}
	r := httptest.NewRequest("POST", "http://localhost"+path, bytes.NewReader(body))
	r.RemoteAddr = "127.0.0.1:9"
	for name, value := range header {
		r.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	api.NewServer(api.Table{}, api.Options{}).Add(Model, table).ServeHTTP(w, r)
	return w.Code, w.Header().Get("Content-Type") + " " + w.Header().Get("X-Amzn-Query-Error"), w.Body.Bytes()
}

func TestThreeWireFormsSayTheSame(t *testing.T) {
	form := "Version=2010-08-01&Action=GetMetricData&StartTime=2026-01-02T03:04:05.500Z&EndTime=2026-01-02T04:04:05Z&ScanBy=TimestampAscending" +
		"&MetricDataQueries.member.1.Id=m1&MetricDataQueries.member.1.ReturnData=true&MetricDataQueries.member.1.MetricStat.Period=60&MetricDataQueries.member.1.MetricStat.Stat=Sum" +
		"&MetricDataQueries.member.1.MetricStat.Metric.Namespace=AWS/ElastiCache&MetricDataQueries.member.1.MetricStat.Metric.MetricName=CacheHits" +
		"&MetricDataQueries.member.1.MetricStat.Metric.Dimensions.member.1.Name=CacheClusterId&MetricDataQueries.member.1.MetricStat.Metric.Dimensions.member.1.Value=shop-001" +
		"&MetricDataQueries.member.2.Id=e1&MetricDataQueries.member.2.Expression=m1 * 2"
	inJSON, err := json.Marshal(input(seconds))
	if err != nil {
		t.Fatal(err)
	}
	inCBOR, err := cbor.Marshal(input(func(t time.Time) any { return cbor.Tag{Number: 1, Content: seconds(t)} }))
	if err != nil {
		t.Fatal(err)
	}
	target := map[string]string{"X-Amz-Target": "GraniteServiceVersion20100801.GetMetricData", "Content-Type": "application/x-amz-json-1.0"}
	smithy := map[string]string{"Smithy-Protocol": "rpc-v2-cbor", "Content-Type": "application/cbor"}
	const operation = "/service/GraniteServiceVersion20100801/operation/GetMetricData"

	var heard GetMetricDataInput
	check := func(status int, kind, wantKind string) {
		t.Helper()
		if status != 200 || kind != wantKind+" " || !reflect.DeepEqual(heard, asked) {
			t.Errorf("%d %s\nheard %+v\nasked %+v", status, kind, heard, asked)
		}
		heard = GetMetricDataInput{}
	}
	status, kind, answer := ask(t, &heard, "/", nil, []byte(form))
	check(status, kind, "text/xml")
	const result = "<MetricDataResults><member><Id>m1</Id><Label>CacheHits</Label><Timestamps><member>2026-01-02T03:04:05.500Z</member></Timestamps><Values><member>3</member></Values></member></MetricDataResults>"
	if !strings.Contains(string(answer), result) || !strings.Contains(string(answer), Model.Namespace) {
		t.Errorf("XML: %s", answer)
	}
	status, kind, answer = ask(t, &heard, "/", target, inJSON)
	check(status, kind, "application/x-amz-json-1.0")
	if string(answer) != `{"Messages":[],"MetricDataResults":[{"Id":"m1","Label":"CacheHits","Timestamps":[1767323045.5],"Values":[3]}]}` {
		t.Errorf("JSON: %s", answer)
	}
	status, kind, answer = ask(t, &heard, operation, smithy, inCBOR)
	check(status, kind, "application/cbor")
	var out struct {
		MetricDataResults []struct{ Timestamps []time.Time }
	}
	if err := cbor.Unmarshal(answer, &out); err != nil || len(out.MetricDataResults) != 1 || !out.MetricDataResults[0].Timestamps[0].Equal(moment) {
		t.Errorf("CBOR: %v %+v", err, out)
	}

	// Errors have a name for newer clients and a code for older ones.
	for _, c := range []struct {
		path   string
		header map[string]string
		body   string
		status int
		want   string
	}{
		{"/", target, `{"StartTime":1,"EndTime":2,"MetricDataQueries":[]}`, 400, `"__type":"InvalidParameterValueException"`},
		{"/", target, `{"StartTime":1,"EndTime":2}`, 400, "must be provided"},
		{"/", target, `[`, 400, "SerializationException"},
		{"/", target, `{"Dimensions":` + strings.Repeat(`{"a":`, 100) + "1" + strings.Repeat("}", 101), 400, "nested more than"},
		{"/", target, `{"StartTime":1e300,"EndTime":2,"MetricDataQueries":[{"Id":"m"}]}`, 400, "must be a time"},
		{operation, smithy, "\xff", 400, "SerializationException"},
		{operation, smithy, strings.Repeat("\x81", 1000), 400, "SerializationException"},
		{"/service/x", smithy, "", 400, "InvalidAction"},
		{"/", map[string]string{"X-Amz-Target": "Other.GetMetricData"}, "{}", 400, "InvalidAction"},
		{"/", map[string]string{"X-Amz-Target": "GraniteServiceVersion20100801.PutDashboard"}, "{}", 400, "InvalidAction"},
		{"/", map[string]string{"X-Amz-Target": "GraniteServiceVersion20100801.ListMetrics"}, "{}", 501, "NotImplemented"},
	} {
		if status, kind, answer := ask(t, &heard, c.path, c.header, []byte(c.body)); status != c.status || !strings.Contains(string(answer), c.want) || !strings.HasSuffix(kind, ";Sender") && status != 501 {
			t.Errorf("%.60s: %d %s %s", c.body, status, kind, answer)
		}
	}
}
