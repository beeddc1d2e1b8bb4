using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Operate.Requests;

public sealed class FilterHintsTests
{
    [Theory]
    [InlineData("api worker", "'service=api|worker'")]
    [InlineData("api timeout cron worker", "'service=api|cron.service|worker' timeout")]
    [InlineData("service=api worker", "'service=api|worker'")]
    [InlineData("level:warn level:error api", "'level=warn|error' service=api")]
    [InlineData("shop/api", "service=api project=shop")]
    [InlineData("shop-api-1 shop-api-2", "service=api project=shop")]
    [InlineData("shop/api worker", "'service=api|worker'")]
    public async Task The_suggested_filter_selects_each_of_the_named_services(string terms, string filter)
    {
        using var services = new ListedServices();
        using var http = new HttpClient(services) { BaseAddress = new Uri("http://node.test") };
        using var output = new StringWriter();
        var client = new AdminClient(http, Screen.Of(output), output);

        await FilterHints.PrintAsync(client, "logs", terms.Split(' '), foundNothing: true, default);

        Assert.Contains($"`weir logs {filter}`", $"{output}", StringComparison.Ordinal);
    }

    private sealed class ListedServices : HttpMessageHandler
    {
        private const string List = """
            {"services":[
              {"name":"api","project":"shop","container_names":["shop-api-1","shop-api-2"],
                "filter":["service=api","project=shop"]},
              {"name":"worker","container_names":[]},{"name":"cron.service","container_names":[]}]}
            """;

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent(List, null, "application/json") });
    }
}
