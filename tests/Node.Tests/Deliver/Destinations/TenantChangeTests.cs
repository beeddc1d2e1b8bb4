using Microsoft.AspNetCore.Http;
using Weir.Routing.Delivery.Lanes;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>Tenants that are held, added, changed and removed while the node runs.</summary>
public sealed class TenantChangeTests
{
    [Fact]
    public async Task A_tenant_waits_until_it_is_in_the_file_and_again_after_it_is_removed()
    {
        await using var rig = await TenantRig.StartAsync();
        rig.Graph.Write("t.yaml", "tenants: [{id: a, bearer_token: of-a}]");
        await rig.LoadAsync("""
            tenant_label = "team"
            endpoint {
              url                 = "ADDRESS"
              tenants_file        = "FOLDER/t.yaml"
              min_backoff_period  = "1ms"
              max_backoff_retries = 1
            }
            """);
        rig.Write("a", "b", "none");
        await rig.AwaitSentAsync(1);
        await rig.AwaitFaultAsync("b", "lane.tenant_held");
        await rig.AwaitFaultAsync("", "lane.tenant_held");

        rig.Graph.Write("t.yaml", "tenants: [{id: b, bearer_token: of-b}]");
        await rig.AwaitSentAsync(2);
        rig.Write("a");
        await rig.AwaitFaultAsync("a", "lane.tenant_held");

        Assert.Equal(["POST a Bearer of-a", "POST b Bearer of-b"], rig.Requests);
    }

    [Theory]
    [InlineData("send")]
    [InlineData("hold")]
    [InlineData("skip")]
    public async Task A_tenant_whose_secret_is_missing_waits_alone_until_the_file_is_fixed(string others)
    {
        await using var rig = await TenantRig.StartAsync();
        rig.Graph.Write("t.yaml", "- {id: a, bearer_token: of-a}\n- id: b\n  bearer_token: !of-b");
        await rig.LoadAsync($$"""
            tenant_label = "team"
            endpoint {
              url           = "ADDRESS"
              bearer_token  = "of-endpoint"
              tenants_file  = "FOLDER/t.yaml"
              other_tenants = "{{others}}"
            }
            """);
        rig.Write("a", "b");
        await rig.AwaitSentAsync(1);
        await rig.AwaitFaultAsync("b", "lane.tenant_unusable", "line 3");

        rig.Graph.Write("t.yaml", "- {id: a, bearer_token: of-a}\n- id: b\n  bearer_token: '!of-b'");
        await rig.AwaitSentAsync(2);

        Assert.Equal(["POST a Bearer of-a", "POST b Bearer !of-b"], rig.Requests);
    }

    [Fact]
    [Provokes("lane.tenant_unusable", "destination.tenants_file_stale")]
    public async Task All_tenants_wait_for_a_first_valid_file_which_then_outlives_a_broken_one()
    {
        const string Body = """
            tenant_label = "team"
            endpoint {
              url           = "ADDRESS"
              tenants_file  = "FOLDER/t.yaml"
              other_tenants = "send"
              batch_wait    = "1ms"
            }
            """;
        await using var rig = await TenantRig.StartAsync();
        await rig.LoadAsync(Body);
        rig.Write("a");
        await rig.AwaitFaultAsync("a", "lane.tenant_unusable", "no such file");
        rig.Graph.Write("t.yaml", "tenants: [{id: a, bearer_token: of-a}]");
        await rig.AwaitSentAsync(1);

        rig.Graph.Write("t.yaml", "");
        await rig.Graph.UntilAsync("the broken file", () => rig.Graph[TenantRig.Id].Health.Faults.Any(
            fault => fault.Code == "destination.tenants_file_stale" && fault["error"].Contains("lists no tenants")));
        await rig.LoadAsync(Body.Replace("1ms", "2ms"));
        rig.Write("a");
        await rig.AwaitSentAsync(2);

        Assert.Equal(["POST a Bearer of-a"], rig.Requests);
    }

    [Fact]
    public async Task Lines_that_waited_for_a_tenant_are_sent_with_the_first_tenant_id()
    {
        await using var rig = await TenantRig.StartAsync(context =>
        {
            if (context.Request.Headers.ContainsKey("X-Scope-OrgID")) return Task.CompletedTask;
            context.Response.StatusCode = 401;
            return context.Response.WriteAsync("no org id");
        });
        await rig.LoadAsync("endpoint { url = \"ADDRESS\" }");
        rig.Write("none");
        await rig.AwaitFaultAsync("", "endpoint.unauthorized");

        await rig.LoadAsync("endpoint {\nurl = \"ADDRESS\"\ntenant_id = \"shop\"\n}");
        await rig.AwaitSentAsync(1);

        Assert.Contains("POST shop url:user", rig.Requests);
    }

    [Fact]
    public async Task Corrected_credentials_end_the_backoff_and_interrupt_no_push()
    {
        var release = new TaskCompletionSource();
        await using var rig = await TenantRig.StartAsync(context =>
        {
            if (context.Request.Headers.Authorization == "Bearer wrong") context.Response.StatusCode = 401;
            return context.Request.Headers["X-Scope-OrgID"] == "c" ? release.Task : Task.CompletedTask;
        });
        rig.Graph.Write("token", "wrong");
        await LoadAsync("wrong");
        rig.Write("a", "b", "c");
        await rig.AwaitFaultAsync("a", "endpoint.unauthorized");
        await rig.AwaitFaultAsync("b", "endpoint.unauthorized");
        await rig.Graph.UntilAsync("the push of c", () => rig.Requests.Length == 3);

        await LoadAsync("right");
        await rig.AwaitSentAsync(1);
        rig.Graph.Write("token", "right");
        await rig.AwaitSentAsync(2);
        release.SetResult();
        await rig.AwaitSentAsync(3);

        Assert.Single(rig.Server.Seen, seen => seen.Headers["X-Scope-OrgID"] == "c");

        Task LoadAsync(string token) => rig.LoadAsync($$"""
            tenant_label = "team"
            endpoint {
              url                = "ADDRESS"
              min_backoff_period = "1h"
              max_backoff_period = "10h"
              remote_timeout     = "1h"
              tenant {
                id           = "a"
                bearer_token = "{{token}}"
              }
              tenant {
                id                = "b"
                bearer_token_file = "FOLDER/token"
              }
              tenant {
                id           = "c"
                bearer_token = "c-{{token}}"
              }
            }
            """);
    }

    [Fact]
    public async Task A_push_of_unknown_outcome_is_looked_up_after_its_tenant_was_held()
    {
        var (release, requests) = (new TaskCompletionSource(), 0);
        await using var rig = await TenantRig.StartAsync(context =>
        {
            context.Response.StatusCode = Interlocked.Increment(ref requests) == 1 ? 503 : 204;
            return release.Task;
        });
        await LoadAsync("a");
        rig.Write("a");
        await rig.Graph.UntilAsync("the push", () => !rig.Server.Seen.IsEmpty);
        await LoadAsync("b");
        release.SetResult();
        await rig.AwaitFaultAsync("a", "lane.tenant_held");

        await LoadAsync("a");
        await rig.AwaitSentAsync(1);

        Assert.Equal(["POST", "GET", "POST"], rig.Server.Seen.Select(seen => seen.Method));

        Task LoadAsync(string id) => rig.LoadAsync($$"""
            tenant_label = "team"
            endpoint {
              url = "ADDRESS"
              tenant { id = "{{id}}" }
            }
            """);
    }

    [Fact]
    public async Task A_limit_throttles_only_its_tenant()
    {
        await using var rig = await TenantRig.StartAsync();
        await rig.LoadAsync("""
            tenant_label = "team"
            endpoint {
              url        = "ADDRESS"
              batch_wait = "1ms"
              tenant {
                id = "a"
                tenant_limits { rate = "1B" }
              }
              tenant { id = "b" }
            }
            """);
        foreach (var name in "ab") await File.AppendAllLinesAsync($"{rig.Graph.Folder}/{name}.log", [new('x', 9000)]);
        await rig.AwaitSentAsync(2);

        rig.Write("a", "b");
        await rig.AwaitSentAsync(3);

        await rig.Graph.UntilAsync(
            "a is throttled", () => rig.Lanes.Any(lane => lane is { Lane.Tenant: "a", State: LaneState.Throttled }));
    }

    [Fact]
    public async Task A_tenant_over_the_maximum_is_not_sent_as_another_and_a_listed_one_is_always_admitted()
    {
        await using var rig = await TenantRig.StartAsync();
        await rig.LoadAsync("""
            tenant_label = "team"
            max_tenants  = 1
            endpoint {
              url           = "ADDRESS"
              tenant_id     = "default"
              other_tenants = "send"
              tenant { id = "c" }
            }
            """);
        rig.Write("a");
        await rig.AwaitSentAsync(1);

        rig.Write("b", "c");
        await rig.AwaitSentAsync(2);
        await rig.Graph.MetricsAsync("loki_write_dropped_entries_total=1");

        Assert.Equal(["POST a url:user", "POST c url:user"], rig.Requests);
    }
}
