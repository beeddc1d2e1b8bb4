using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Kubernetes.Data;
using Weir.Node.Tests.Operate.Configuration.Modules;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>From a Secret or a ConfigMap to the components that use it.</summary>
public sealed class ObjectDataTests : IAsyncLifetime
{
    private const string Secret = "remote.kubernetes.secret.s";

    private const string Users = """
        loki.write "w" {
          endpoint {
            url       = "http://127.0.0.1:1/loki/api/v1/push"
            tenant_id = convert.nonsensitive(remote.kubernetes.secret.s.data["tenant"])
          }
        }
        loki.relabel "before" { forward_to = [loki.write.w.receiver] }
        loki.echo "other" { }
        """;

    private readonly RunningModules _rig = new();
    private FakeCluster _cluster = null!;

    private string? Tenant => _rig.Graph.Components.Select(one => one.Options).OfType<WriteOptions>()
        .FirstOrDefault()?.Endpoints[0].TenantId;

    public async Task InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    async Task IAsyncLifetime.DisposeAsync()
    {
        await _rig.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_change_is_taken_over_and_the_last_data_stay_while_there_is_no_answer()
    {
        PutSecret("one");
        Assert.Empty(await _rig.LoadAsync(SecretText() + Users));
        await _rig.UntilAsync("the first tenant", () => Tenant == "one");
        Assert.IsType<SecretValue>(((ObjectDataExports)_rig[Secret].Exports!).Data["tenant"]);

        PutSecret("zwölf");
        await _rig.UntilAsync("the new tenant", () => Tenant == "zwölf");
        _cluster.Refusal = "forbidden";
        await SaysAsync("kubernetes.forbidden");

        Assert.Equal("zwölf", Tenant);
        Assert.True(_rig.Metrics.Sum("weir_remote_kubernetes_failures_total") > 0);
    }

    /// <summary>Grafana's chart names keys that most Secrets do not have.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(""","data":{"other":"eA==","empty":null}""")]
    public async Task A_key_that_is_missing_is_empty(string data)
    {
        _cluster.Put("api/v1/secrets", $$"""{"metadata":{"name":"loki","namespace":"shop"}{{data}}}""");

        Assert.Empty(await _rig.LoadAsync(SecretText() + Users));

        await _rig.UntilAsync("an empty tenant", () => Tenant == "");
    }

    [Fact]
    public async Task A_config_map_has_strings()
    {
        _cluster.Put("api/v1/configmaps", """{"metadata":{"name":"urls","namespace":"shop"},"data":{"a":"eA=="}}""");

        Assert.Empty(await _rig.LoadAsync($$"""
            remote.kubernetes.configmap "c" {
              namespace = "shop"
              name      = "urls"
              client { api_server = "{{_cluster.Client.ApiServer}}" }
            }
            """));

        await _rig.UntilAsync("the data", () => _rig["remote.kubernetes.configmap.c"].Exports is not null);
        var data = ((ObjectDataExports)_rig["remote.kubernetes.configmap.c"].Exports!).Data;
        Assert.Equal("eA==", Assert.IsType<StringValue>(data["a"]).Text);
    }

    [Theory]
    [InlineData("", "discovery.object_missing")]
    [InlineData("no such right", "kubernetes.forbidden")]
    [Provokes("component.waiting")]
    public async Task Without_a_first_answer_only_what_needs_it_waits(string refusal, string code)
    {
        _cluster.Refusal = refusal;

        Assert.Empty(await _rig.LoadAsync(SecretText() + Users));

        await SaysAsync(code);
        Assert.Equal(["loki.write.w", "loki.relabel.before"], Waiting());
        Assert.Equal(HealthState.Healthy, _rig["loki.echo.other"].Health.State);
        Assert.Empty(await _rig.LoadAsync(SecretText() + Users)); // a reload meanwhile changes nothing

        _cluster.Refusal = "";
        PutSecret("one");
        await _rig.UntilAsync("the start of the others", () => Waiting().Count == 0 && _rig.Ids.Count() == 4);
        Assert.Equal("one", Tenant);
    }

    [Fact]
    public async Task A_server_that_is_silent_is_given_up_in_time()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        Assert.Empty(await _rig.LoadAsync($$"""
            remote.kubernetes.secret "s" {
              namespace    = "shop"
              name         = "loki"
              poll_timeout = "30ms"
              client { api_server = "http://{{silent.LocalEndpoint}}" }
            }
            """));

        await SaysAsync("kubernetes.unreachable", "no response within 30ms");
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task What_runs_is_not_stopped_for_a_secret_that_cannot_be_read()
    {
        Assert.Empty(await _rig.LoadAsync("loki.write \"w\" { }"));

        var errors = await _rig.LoadAsync(SecretText() + Users);

        Assert.StartsWith($"loki.write.w: depends on {Secret}: the Secret shop/loki", Assert.Single(errors));
        Assert.Equal(["loki.write.w"], _rig.Ids);
    }

    [Fact]
    public async Task The_node_does_not_start_without_its_own_password()
    {
        var errors = await _rig.LoadAsync(SecretText() + """
            http {
              auth {
                basic {
                  username = "admin"
                  password = remote.kubernetes.secret.s.data["password"]
                }
              }
            }
            """);

        Assert.StartsWith($"http: depends on {Secret}", Assert.Single(errors));
    }

    [Fact]
    public async Task A_value_that_is_not_in_base64_is_named_and_not_shown()
    {
        _cluster.Put("api/v1/secrets", """{"metadata":{"name":"loki","namespace":"shop"},"data":{"a":"hunter!"}}""");

        Assert.Empty(await _rig.LoadAsync(SecretText()));

        await SaysAsync("kubernetes.api_failed", "not valid base64");
        Assert.DoesNotContain(_rig.Log.Lines, line => line.Contains("hunter", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData("..")]
    public async Task A_name_that_would_be_another_path_is_refused(string name) => Assert.Contains(
        "is not a valid Kubernetes name",
        Assert.Single(await _rig.LoadAsync(SecretText(name))), StringComparison.Ordinal);

    private Task SaysAsync(string code, string part = "") =>
        _rig.UntilAsync(code, () => _rig[Secret].Health.Has(code, part));

    private List<string> Waiting() =>
    [
        .. _rig.Graph.Components.Where(one => one.Health.Has("component.waiting", Secret))
            .Select(one => one.Id),
    ];

    private string SecretText(string name = "loki") => $$"""
        remote.kubernetes.secret "s" {
          namespace      = "shop"
          name           = "{{name}}"
          poll_frequency = "50ms"
          client { api_server = "{{_cluster.Client.ApiServer}}" }
        }

        """;

    private void PutSecret(string tenant) => _cluster.Put("api/v1/secrets", $$$"""
        {"metadata":{"name":"loki","namespace":"shop"},
        "data":{"tenant":"{{{Convert.ToBase64String(Encoding.UTF8.GetBytes(tenant))}}}"}}
        """);
}
