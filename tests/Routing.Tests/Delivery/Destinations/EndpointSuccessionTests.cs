using System.Text.RegularExpressions;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Destinations;

public sealed class EndpointSuccessionTests
{
    /// <param name="configurations">One for each start: endpoints as <c>[name=][user@]host[#tenant]</c>.</param>
    [Theory]
    [InlineData("a | b", "a>b")]
    [InlineData("a x | x b | b x", "a>b")]
    [InlineData("a | b | c", "a>c b>c")]
    [InlineData("a | b | a", "b>a")]
    [InlineData("a | eu=b", "a>eu")]
    [InlineData("ann:old@a | ann:new@b", "a>b")]
    [InlineData("ann@a | bob@b", "")]
    [InlineData("a#shop | b#payroll", "")]
    [InlineData("a?token:1 | b?token:2", "")]
    [InlineData("eu=a | us=b", "")]
    [InlineData("a b | c", "")]
    [InlineData("a | b c", "")]
    [InlineData("a | a b | b", "")]
    [InlineData("a | b | a b | b", "")]
    [InlineData("ann@a | ann@b | bob@c", "")]
    public void Only_one_replacement_of_the_same_account_inherits(string configurations, string expected) =>
        Assert.Equal(expected, FindSuccessors(configurations, holds: false));

    [Theory]
    [InlineData("a | a#shop", true, "a>a#shop")]
    [InlineData("a b | a#shop b#ads", true, "a>a#shop b>b#ads")]
    [InlineData("x | a | a#shop", true, "a>a#shop x>a#shop")]
    [InlineData("ann@a | bob@a#shop", true, "a>a#shop")]
    [InlineData("a#ads | a#shop", true, "")]
    [InlineData("a | b#shop", true, "")]
    [InlineData("a | a#shop a#ads", true, "")]
    [InlineData("a | a a#shop", true, "")]
    public void Held_data_adopts_the_first_tenant_id_of_its_endpoint(
        string configurations, bool holds, string expected) =>
        Assert.Equal(expected, FindSuccessors(configurations, holds));

    [Theory]
    [InlineData("a | a#shop", "a>a#shop")]
    [InlineData("ann@a | ann@a#shop | ann@a#shop", "a>a#shop")]
    [InlineData("a b | a#shop b", "a>a#shop")]
    [InlineData("ann@a | bob@a#shop", "")]
    [InlineData("a | ann@a#shop", "")]
    [InlineData("a#ads | a#shop", "")]
    [InlineData("a | b#shop", "")]
    [InlineData("a | a#shop a#ads", "")]
    [InlineData("a | a a#shop", "")]
    public void A_backlog_follows_a_first_tenant_id_if_nothing_else_changes(string configurations, string expected) =>
        Assert.Equal(expected, FindSuccessors(configurations, holds: false));

    private static string FindSuccessors(string configurations, bool holds)
    {
        var positions = new MemoryPositions();
        Dictionary<string, string> successors = [];

        foreach (var configuration in configurations.Split(" | "))
        {
            var endpoints = configuration.Split(' ').Select(Parse).ToList();
            successors = new EndpointSuccession("loki.write.x", positions).Apply(
                endpoints, holds ? endpoints.Select(one => one.Item1) : [],
                endpoint => Hash((EndpointOptions)endpoint with { TenantId = "" }));
        }

        var found = successors.Select(one => $"{one.Key}>{one.Value}".Replace("/", "")).Order();
        return string.Join(' ', found);
    }

    private static (IEndpointOptions, long?) Parse(string text)
    {
        var parts = Regex.Match(text, "^(?:(.+)=)?([^#]+)#?(.*)$").Groups;
        var endpoint = new EndpointOptions
        {
            Name = parts[1].Value, Url = $"http://{parts[2]}", TenantId = parts[3].Value,
        };
        return (endpoint, Hash(endpoint));
    }

    private static long Hash(EndpointOptions endpoint) =>
        EndpointAccount.Hash(endpoint, endpoint.Headers, endpoint.Http, endpoint.Tenants);
}
