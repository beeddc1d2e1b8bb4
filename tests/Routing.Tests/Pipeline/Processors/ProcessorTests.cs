using System.Globalization;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Processors;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Processors;

public sealed class ProcessorTests
{
    private readonly CollectingTelemetry _receiver = new();
    private readonly RecordingHost _host = new("otelcol.processor.x.t");

    private TelemetryOutputOptions Output => new() { Logs = [_receiver], Metrics = [_receiver], Traces = [_receiver] };

    [Theory]
    [InlineData(8192, null, true)]
    [InlineData(8192, 0L, true)]
    [InlineData(8192, 8191L, false)]
    public void A_size_of_batches_needs_no_limit_beside_it(long size, long? max, bool isValid)
    {
        var options = new BatchOptions { BatchSize = size };
        var problems = new OptionProblems();

        (max is { } limit ? options with { BatchSizeMax = limit } : options).Validate(problems);

        Assert.Equal(isValid, problems.Items.Count == 0);
    }

    [Theory]
    [InlineData("a", AttributeAction.Insert, "1")]
    [InlineData("a", AttributeAction.Update, "new")]
    [InlineData("a", AttributeAction.Upsert, "new")]
    [InlineData("b", AttributeAction.Insert, "new")]
    [InlineData("b", AttributeAction.Update, null)]
    [InlineData("b", AttributeAction.Upsert, "new")]
    [InlineData("a", AttributeAction.Delete, null)]
    [InlineData("a", AttributeAction.Hash, "6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b")]
    public async Task An_action_writes_what_its_name_says(string key, AttributeAction action, string? expected)
    {
        var options = new AttributesOptions
        {
            Actions = [new AttributeActionOptions { Key = key, Action = action, Value = new StringValue("new") }],
            Output = Output,
        };

        await SendAsync(options, OtlpSignal.Logs, Logs(("a", "1")));

        Assert.Equal(expected, ValueOf(_receiver.Records.Single().Attributes, key));
    }

    [Fact]
    public async Task Only_what_is_included_and_not_excluded_is_changed()
    {
        var options = new AttributesOptions
        {
            Actions = [new AttributeActionOptions { Key = "seen", Action = AttributeAction.Upsert,
                Value = new StringValue("yes") }],
            Include = new RecordMatchOptions { Type = RecordMatchType.Regexp, LogBodies = ["^[ab]"] },
            Exclude = new RecordMatchOptions { Type = RecordMatchType.Strict, LogBodies = ["b"] },
            Output = Output,
        };

        await SendAsync(options, OtlpSignal.Logs, Logs(("k", "1"), ("k", "2"), ("k", "3")));

        Assert.Equal(["yes", null, null], _receiver.Records.Select(record => ValueOf(record.Attributes, "seen")));
    }

    [Theory]
    [InlineData("lib", null, "yes")]
    [InlineData("lib", "1", "yes")]
    [InlineData("lib", "2", null)]
    [InlineData("other", null, null)]
    public async Task A_library_is_known_by_the_scope(string name, string? version, string? expected)
    {
        var options = new AttributesOptions
        {
            Actions = [new AttributeActionOptions { Key = "seen", Action = AttributeAction.Upsert,
                Value = new StringValue("yes") }],
            Include = new RecordMatchOptions
            {
                Type = RecordMatchType.Strict,
                Libraries = [new MatchedLibraryOptions { Name = name, Version = version }],
            },
            Output = Output,
        };
        var request = Logs(("k", "1"));
        request.ResourceLogs[0].ScopeLogs[0].Scope = new Scope { Name = "lib", Version = "1" };

        await SendAsync(options, OtlpSignal.Logs, request);

        Assert.Equal(expected, ValueOf(_receiver.Records.Single().Attributes, "seen"));
    }

    [Fact]
    public async Task What_a_condition_holds_for_is_dropped_and_the_rest_stays_as_it_was()
    {
        var options = new FilterOptions
        {
            Logs = new LogConditionOptions { Records = ["body == \"a\"", "attributes[\"k\"] == \"3\""] },
            Output = Output,
        };
        var request = Logs(("k", "1"), ("k", "2"), ("k", "3"));

        await SendAsync(options, OtlpSignal.Logs, request);

        Assert.Equal(
            [request.ResourceLogs[0].ScopeLogs[0].LogRecords[1]], _receiver.Records);
    }

    [Fact]
    public async Task A_metric_without_points_and_a_request_without_records_are_gone()
    {
        var options = new FilterOptions
        {
            Metrics = new MetricConditionOptions { Points = ["metric.name == \"a\""] }, Output = Output,
        };
        var metrics = Metrics(Gauge("a", "1"), Gauge("b", "1"));

        await SendAsync(options, OtlpSignal.Metrics, metrics);
        metrics.ResourceMetrics[0].ScopeMetrics[0].Metrics.RemoveAt(1);
        await SendAsync(options, OtlpSignal.Metrics, metrics);

        Assert.Equal("b", Assert.Single(_receiver.Metrics).Name);
        Assert.Single(_receiver.All<MetricsRequest>());
    }

    [Fact]
    public async Task A_condition_without_a_context_is_about_the_parts_it_names()
    {
        var options = new FilterOptions
        {
            MetricConditions = [new ConditionOptions { Conditions = ["datapoint.attributes[\"k\"] == \"1\""] }],
            Output = Output,
        };
        var request = Metrics(Gauge("a", "1"), Gauge("b", "2"));

        await SendAsync(options, OtlpSignal.Metrics, request);

        Assert.Equal("b", Assert.Single(_receiver.Metrics).Name);
    }

    [Fact]
    public async Task Spans_are_told_apart_by_the_name_of_their_kind()
    {
        var options = new FilterOptions
        {
            Traces = new SpanConditionOptions { Spans = ["kind.string == \"Server\""] }, Output = Output,
        };
        var scope = new ScopeSpans { Spans = { new Span { Kind = 2 }, new Span { Kind = 3 }, new Span() } };

        await SendAsync(options, OtlpSignal.Traces, new TracesRequest
        {
            ResourceSpans = { new ResourceSpans { ScopeSpans = { scope } } },
        });

        Assert.Equal([3, 0], _receiver.Spans.Select(span => span.Kind));
    }

    [Theory]
    [InlineData("HasAttrKeyOnDatapoint(\"k\")", "")]
    [InlineData("HasAttrOnDatapoint(\"k\", \"1\")", "b")]
    [InlineData("HasAttrOnDatapoint(\"other\", \"1\")", "a b")]
    public async Task A_metric_is_dropped_for_an_attribute_of_a_point(string condition, string kept)
    {
        var options = new FilterOptions
        {
            Metrics = new MetricConditionOptions { Metrics = [condition] }, Output = Output,
        };

        await SendAsync(options, OtlpSignal.Metrics, Metrics(Gauge("a", "1"), Gauge("b", "2")));

        Assert.Equal(kept, string.Join(' ', _receiver.Metrics.Select(metric => metric.Name)));
    }

    [Theory]
    [InlineData(OttlContext.Metric)]
    [InlineData(OttlContext.DataPoint)]
    public async Task A_gauge_becomes_a_sum_and_a_sum_a_gauge(OttlContext context)
    {
        var options = new TransformOptions
        {
            MetricStatements =
            [
                new StatementOptions
                {
                    Context = context,
                    Statements =
                    [
                        "convert_gauge_to_sum(\"delta\", true) where metric.name != \"b\"",
                        "convert_sum_to_gauge() where metric.name == \"c\"",
                    ],
                },
            ],
            Output = Output,
        };

        await SendAsync(options, OtlpSignal.Metrics, Metrics(Gauge("a", "1", "2"), Gauge("b", "1"), Gauge("c", "1")));

        var sum = _receiver.Metrics[0].Sum;
        Assert.Equal((2, true, 1), (sum.DataPoints.Count, sum.IsMonotonic, sum.AggregationTemporality));
        Assert.Equal([Gauge("b", "1"), Gauge("c", "1")], _receiver.Metrics.Skip(1));
    }

    [Theory]
    [InlineData("set(value_double, 2.5)", "2.5")]
    [InlineData("set(value_int, 2)", "2")]
    [InlineData("set(value_double, 2.5) where value_int == 1 and count == nil", "2.5")]
    [InlineData("set(count, 2)", "1")]
    public async Task A_point_has_one_value(string statement, string expected)
    {
        var options = new TransformOptions
        {
            MetricStatements =
            [
                new StatementOptions { Context = OttlContext.DataPoint, Statements = ["set(value_double, 0.5)"] },
                new StatementOptions { Context = OttlContext.DataPoint, Statements = ["set(value_int, 1)"] },
                new StatementOptions { Context = OttlContext.DataPoint, Statements = [statement] },
            ],
            Output = Output,
        };

        await SendAsync(options, OtlpSignal.Metrics, Metrics(Gauge("a", "1")));

        var point = _receiver.Metrics.Single().Gauge.DataPoints.Single();
        Assert.Equal(expected, point.ValueCase == NumberPoint.ValueOneofCase.AsInt
            ? $"{point.AsInt}" : point.AsDouble.ToString(CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task Statements_run_in_their_order_and_see_what_those_before_did()
    {
        var options = new TransformOptions
        {
            LogStatements =
            [
                new StatementOptions
                {
                    Context = OttlContext.Resource, Statements = ["set(attributes[\"env\"], \"test\")"],
                },
                new StatementOptions
                {
                    Context = OttlContext.Log,
                    Conditions = ["body == \"b\""],
                    Statements = ["set(attributes[\"env\"], resource.attributes[\"env\"])"],
                },
            ],
            Output = Output,
        };

        await SendAsync(options, OtlpSignal.Logs, Logs(("k", "1"), ("k", "2")));

        Assert.Equal([null, "test"], _receiver.Records.Select(record => ValueOf(record.Attributes, "env")));
    }

    [Fact]
    public void A_statement_that_is_wrong_is_reported_when_the_file_is_loaded()
    {
        var problems = new OptionProblems();

        new TransformOptions
        {
            TraceStatements = [new StatementOptions { Context = OttlContext.Span, Statements = ["sett(name, 1)"] }],
        }.Validate(problems);

        var (name, message, _) = Assert.Single(problems.Items);
        Assert.Equal("trace_statements", name);
        Assert.Contains("did you mean \"set\"?", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SamplingMode.Proportional)]
    [InlineData(SamplingMode.HashSeed)]
    public async Task A_share_of_traces_is_kept_and_all_spans_of_each(SamplingMode mode)
    {
        var random = new Random(1);
        var ids = Enumerable.Range(0, 2000).Select(_ =>
        {
            var id = new byte[16];
            random.NextBytes(id);
            return Google.Protobuf.ByteString.CopyFrom(id);
        }).ToList();
        var scope = new ScopeSpans();
        foreach (var id in ids.Concat(ids)) scope.Spans.Add(new Span { TraceId = id });
        var options = new SamplerOptions { Percentage = 25, Mode = mode, Output = Output };

        await SendAsync(options, OtlpSignal.Traces, new TracesRequest
        {
            ResourceSpans = { new ResourceSpans { ScopeSpans = { scope } } },
        });

        var kept = _receiver.Spans.GroupBy(span => span.TraceId).ToList();
        Assert.InRange(kept.Count, 400, 600);
        Assert.All(kept, trace => Assert.Equal(2, trace.Count()));
    }

    private async Task SendAsync<TOptions>(TOptions options, OtlpSignal signal, Google.Protobuf.IMessage request)
        where TOptions : class, IProcessorOptions
    {
        var component = new ProcessorComponent<TOptions>(_host);
        await component.ApplyAsync((object)options, default);
        using var inlet = component.Open();
        await inlet.SendAsync(CollectingTelemetry.Batch(signal, request), default);
    }

    /// <summary>A record for each attribute, with the bodies <c>a</c>, <c>b</c>, …</summary>
    private static LogsRequest Logs(params (string Key, string Value)[] attributes) => new()
    {
        ResourceLogs =
        {
            new ResourceLogs
            {
                ScopeLogs =
                {
                    new ScopeLogs
                    {
                        LogRecords =
                        {
                            attributes.Select((one, i) => new LogRecord
                            {
                                Body = Text(((char)('a' + i)).ToString()),
                                Attributes = { new KeyValue { Key = one.Key, Value = Text(one.Value) } },
                            }),
                        },
                    },
                },
            },
        },
    };

    private static MetricsRequest Metrics(params Metric[] metrics) => new()
    {
        ResourceMetrics = { new ResourceMetrics { ScopeMetrics = { new ScopeMetrics { Metrics = { metrics } } } } },
    };

    /// <summary>A point for each value of the attribute <c>k</c>.</summary>
    private static Metric Gauge(string name, params string[] values) => new()
    {
        Name = name,
        Gauge = new Gauge
        {
            DataPoints =
            {
                values.Select(value => new NumberPoint
                {
                    AsInt = 1, Attributes = { new KeyValue { Key = "k", Value = Text(value) } },
                }),
            },
        },
    };

    private static AnyValue Text(string text) => new() { StringValue = text };

    private static string? ValueOf(IEnumerable<KeyValue> attributes, string key) =>
        attributes.FirstOrDefault(one => one.Key == key)?.Value.StringValue;
}
