using Weir.Node.Tests.Operate.Configuration;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>Settings that have no effect on a host or on a writer.</summary>
public sealed class RoleWarningTests
{
    [Theory]
    [InlineData("", "tenant_id = \"payroll\"", "destination.tenant_ignored payroll")]
    [InlineData("tenant_id = \"payroll\"", "tenant_id = \"payroll\"", "destination.ignored_on_host url, tenant_id")]
    [InlineData("", "bearer_token = \"t\"", "destination.ignored_on_host url, bearer_token")]
    [InlineData("", "batch_wait = \"2s\"\ntenant { id = \"a\" }", "destination.ignored_on_host tenant")]
    [InlineData("external_labels = {a = \"b\"}", "queue_config { min_shards = 2 }", null)]
    [Provokes("destination.tenant_ignored", "destination.ignored_on_host")]
    public void A_host_ignores_how_lines_are_pushed(string component, string endpoint, string? expected) =>
        AssertWarns(expected, FindOnHost(Read<WriteOptions>("loki.write", component, endpoint)));

    [Theory]
    [InlineData("http://127.0.0.1:12345/loki/api/v1/push", false)]
    [InlineData("http://127.0.0.1:3100/loki/api/v1/push", true)]
    public void The_packaged_endpoint_is_no_problem_on_a_host(string url, bool warns) => Assert.Equal(
        warns, FindOnHost(new WriteOptions { Endpoints = [new() { Url = url }] }) is not null);

    [Theory]
    [InlineData("external_labels = {a = \"b\"}", "", true, "destination.ignored_on_writer external_labels")]
    [InlineData("max_streams = 5", "batch_wait = \"2s\"", false, "max_streams, batch_wait")]
    [InlineData("max_streams = 5", "batch_wait = \"2s\"", true, null)]
    [InlineData("", "tenant_id = \"a\"\nbatch_size = \"2MiB\"\nbatch_wait = \"1s\"", false, null)]
    [Provokes("destination.ignored_on_writer")]
    public void A_writer_ignores_how_lines_are_collected(
        string component, string endpoint, bool collects, string? expected) => AssertWarns(
        expected, RoleWarnings.FindOnWriter(Read<WriteOptions>("loki.write", component, endpoint), collects));

    [Theory]
    [InlineData("headers = {\"X-Scope-OrgID\" = \"a\"}", "destination.tenant_ignored a", null)]
    [InlineData("write_relabel_config { action = \"drop\" }", null, "write_relabel_config")]
    [InlineData("queue_config {\nmax_backoff = \"9s\"\ncapacity = 5\n}", "url, max_backoff", null)]
    public void Remote_write_settings_belong_to_one_role(string endpoint, string? onHost, string? onWriter)
    {
        var options = Read<RemoteWriteOptions>("prometheus.remote_write", "", endpoint);

        AssertWarns(onHost, FindOnHost(options));
        AssertWarns(onWriter, RoleWarnings.FindOnWriter(options, collects: false));
    }

    [Theory]
    [InlineData("ads", "127.0.0.1:1/#ads", "destination.tenant_ignored Warning")]
    [InlineData("shop", "other:1/#shop", "destination.ignored_on_host Warning")]
    [InlineData("shop", "127.0.0.1:1/#shop", "destination.ignored_on_host Note")]
    public void A_host_compares_its_endpoint_with_that_of_the_writers(string tenant, string name, string expected)
    {
        var writers = new EndpointRoute("@endpoint-1", _ => TenantRule.Send, default)
        {
            IsDefaultTenant = tenant.Equals, Predecessors = [name],
        };

        var warning = FindOnHost(Read<WriteOptions>("loki.write", "", "tenant_id = \"shop\""), writers);

        Assert.Equal(expected, $"{warning?.Code} {warning?.Level}");
    }

    private static Fault? FindOnHost(object options, params EndpointRoute[] writers) =>
        RoleWarnings.ListOnHost(options, writers).FirstOrDefault();

    private static void AssertWarns(string? expected, Fault? warning)
    {
        if (expected is null) Assert.Null(warning);
        else Assert.EndsWith(expected, $"{warning?.Code} {warning?.Subject}");
    }

    private static T Read<T>(string name, string component, string endpoint)
        where T : class => ComponentText.Read<T>(
        $"{name} \"w\" {{\n{component}\nendpoint {{\nurl = \"http://127.0.0.1:1/\"\n{endpoint}\n}}\n}}");
}
