using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlSpanNameTests
{
    [Theory]
    [InlineData("Server", "GET /users/{id}", "http.request.method=GET http.route=/users/{id} url.path=/users/1")]
    [InlineData("Server", "POST", "http.method=POST url.template=/x")]
    [InlineData("Client", "GET /users/{id}", "http.request.method=GET url.template=/users/{id}")]
    [InlineData("Server", "shop.Cart/Add", "rpc.system=grpc rpc.service=shop.Cart rpc.method=Add")]
    [InlineData("Client", "shop.Cart/*", "rpc.system.name=grpc rpc.grpc.service=shop.Cart")]
    [InlineData("Client", "grpc", "rpc.system=grpc")]
    [InlineData("Client", "select carts", "db.system=mysql db.query.summary=select~carts db.operation=SELECT")]
    [InlineData("Client", "SELECT shop.carts", "db.system.name=mysql db.operation.name=SELECT db.name=shop "
        + "db.collection.name=carts")]
    [InlineData("Client", "db1:3306", "db.system=mysql server.address=db1 server.port=3306")]
    [InlineData("Client", "mysql", "db.system=mysql")]
    [InlineData("Producer", "send orders", "messaging.system=kafka messaging.operation.name=send "
        + "messaging.destination.name=orders")]
    [InlineData("Consumer", "receive orders/*", "messaging.system=nats messaging.operation=receive "
        + "messaging.destination.template=orders/*  messaging.destination.name=orders/1")]
    [InlineData("Consumer", "kafka", "messaging.system=kafka")]
    [InlineData("Internal", "before", "http.request.method=GET")]
    [InlineData("Server", "before", "url.path=/users/1")]
    public void A_span_is_named_by_its_conventions(string kind, string expected, string attributes)
    {
        var span = new Span { Name = "before", Kind = Array.IndexOf(SpanWords.Kinds, kind) };
        foreach (var pair in attributes.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var (name, value) = (pair.Split('=')[0], pair.Split('=')[1].Replace('~', ' '));
            span.Attributes.Add(new KeyValue { Key = name, Value = new AnyValue { StringValue = value } });
        }

        var named = Run(span, """set_semconv_span_name("1.37.0", "original")""");

        Assert.Equal(expected, named.Name);
        Assert.Equal(
            expected == "before" ? null : "before",
            named.Attributes.FirstOrDefault(one => one.Key == "original")?.Value.StringValue);
    }

    [Theory]
    [InlineData(OttlContext.Log, "1.37.0", "set_semconv_span_name requires the context span")]
    [InlineData(OttlContext.Span, "1.20.0", "expected a semantic conventions version, \"1.37.0\" or later")]
    public void Where_it_cannot_work_it_is_refused(OttlContext context, string version, string message)
    {
        var fault = Assert.Throws<OttlException>(
            () => OttlStatement.Parse($"set_semconv_span_name(\"{version}\")", context));

        Assert.StartsWith(message, fault.Message, StringComparison.Ordinal);
    }

    private static Span Run(Span span, string statement)
    {
        var request = new TracesRequest
        {
            ResourceSpans = { new ResourceSpans { ScopeSpans = { new ScopeSpans { Spans = { span } } } } },
        };
        var batch = CollectingTelemetry.Batch(OtlpSignal.Traces, request);
        var parsed = OttlStatement.Parse(statement, OttlContext.Span);
        new OttlWalk(OtlpSignal.Traces).ForEach(
            batch.Open(), OttlContext.Span, record => Assert.Equal("", parsed.Run(record)));
        return TracesRequest.Parser.ParseFrom(batch.Request).ResourceSpans[0].ScopeSpans[0].Spans[0];
    }
}
