using System.Text.Json.Nodes;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>A receiver type needs one class and one registration.</summary>
public sealed class AddedReceiverTests : AlertTrial
{
    private static readonly IReceiverType[] Shipped = ReceiverTypes.All;

    static AddedReceiverTests() => ReceiverTypes.All = [.. Shipped, new PigeonReceiver()];

    [Fact]
    public async Task It_gets_the_messages_of_a_node()
    {
        using var service = new ServiceStandIn((_, _) => 200);
        await StartAsync($$"""
            alerting {
              receiver {
                name = "roof"
                type = "pigeon"
                url  = "{{service.Url}}/loft"
              }
            }
            """);

        await AlertsAsync(0, "test");

        var call = Assert.Single(service.Calls).Call;
        Assert.Equal("/loft?from=roof", call.Url.PathAndQuery);
        Assert.StartsWith("[FIRING] WeirTest", $"{call.Json["note"]}", StringComparison.Ordinal);
    }

    [Fact]
    public void Its_public_address_needs_no_type()
    {
        var settings = new AlertSettings(
            null, name => name == AlertSettings.UrlVariable ? "https://pigeon.example/loft" : null, null);

        Assert.IsType<PigeonReceiver>(Assert.Single(settings.Receivers).Type);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void The_remedy_the_chart_and_the_reference_name_each_shipped_type() => Assert.All(Shipped, type =>
    {
        Assert.Contains($" {type.Name}", AlertFaults.ReceiverInvalid.Remedy, StringComparison.Ordinal);
        Assert.Contains($"\"{type.Name}\"", Read("deploy/helm/weir/values.schema.json"), StringComparison.Ordinal);
        Assert.Contains($"| `{type.Name}` |", Read("docs/reference/alerts.md"), StringComparison.Ordinal);
    });

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    private sealed class PigeonReceiver : IReceiverType
    {
        private const int BytesMax = 200;

        public string Name => "pigeon";

        public bool IsChat => true;

        public IReadOnlyList<string> Hosts => ["pigeon.example"];

        public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message)
        {
            ReceiverHttp.AddParameter(url, "from", receiver);
            return ReceiverHttp.CreatePost(url, new JsonObject { ["note"] = MessageText.Create(message, BytesMax) });
        }
    }
}
