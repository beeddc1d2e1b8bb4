namespace Weir.Routing.Tests.Configuration.Promtail;

public sealed class PushConversionTests
{
    [Fact]
    public void A_push_api_without_a_server_listens_where_the_system_chooses()
    {
        var (result, found) = Converting.File("clients: [{url: http://a}]\nscrape_configs:\n"
            + "- {job_name: j, loki_push_api: {labels: {a: b}}}\n");

        Assert.False(found.HasErrors);
        Assert.Contains("http {\n\t\tlisten_port = 0\n\t}", result!.AlloyText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("loki_push_api: {labels: {a: b}}",
        "5:3: warning: loki_push_api specifies no port: as in Promtail, the system chooses one "
        + "(add server: {http_listen_port: 3500})")]
    [InlineData("loki_push_api: {server: {http_listen_address: 127.0.0.1}}",
        "5:3: warning: loki_push_api specifies no port: as in Promtail, the system chooses one ")]
    public void A_push_api_without_a_port_is_told_so(string yaml, params string[] expected)
    {
        var found = Converting.Complaints(yaml);

        Assert.All(expected, one =>
            Assert.Contains(found, problem => problem.StartsWith(one, StringComparison.Ordinal)));
    }
}
