using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster prepare-secrets</c>: stores the tokens of a fleet in two Kubernetes Secrets.</summary>
/// <seealso href="docs/decisions/0074-helm-chart.md"/>
internal static class PrepareSecretsCommand
{
    /// <summary>Ten years. The Helm chart renews the token only at an upgrade, and new Kubernetes nodes must be able to
    /// join long after that.</summary>
    private static readonly TimeSpan HostTokenLife = TimeSpan.FromDays(3650);

    public static Command Create()
    {
        var writers = new Argument<string>("WRITER_SECRET")
        {
            Description = "The Secret for the cluster key and the operator token. It is never changed once it exists.",
        };
        var hosts = new Argument<string>("HOST_SECRET") { Description = "The Secret for a new host token." };
        var addresses = ClusterTokenCommands.AddressOption("The address of a writer");
        addresses.Required = true;
        var ephemeral = ClusterTokenCommands.EphemeralOption();
        var command = new Command("prepare-secrets", "Store a cluster's tokens in Secrets of this pod's namespace.")
        {
            writers, hosts, addresses, ephemeral,
        };
        command.SetAction((parsed, cancel) => ClusterCommand.RunAsync(parsed, async () =>
        {
            using var api = OpenApi();
            await parsed.InvocationConfiguration.Output.WriteLineAsync(await PrepareAsync(
                api, parsed.GetValue(writers)!, parsed.GetValue(hosts)!,
                [.. parsed.GetValue(addresses)!.Select(one => WriterAddress.Complete(one, WriterAddress.PortDefault))],
                ClusterTokenCommands.GetLifetime(parsed.GetValue(ephemeral)), cancel));
            return ExitCodes.Done;
        }));
        return command;
    }

    /// <returns>A summary without secrets.</returns>
    private static async Task<string> PrepareAsync(
        KubernetesApi api, string writers, string hosts, string[] addresses, HostLifetime lifetime,
        CancellationToken cancel)
    {
        var secrets = $"api/v1/namespaces/{api.OwnNamespace}/secrets";
        var hostsPath = $"{secrets}/{Uri.EscapeDataString(hosts)}";
        var writerSecret = await api.FindAsync<JsonObject>($"{secrets}/{Uri.EscapeDataString(writers)}", cancel);
        var hostSecret = await api.FindAsync<JsonObject>(hostsPath, cancel);
        if (writerSecret is null && hostSecret is not null)
        {
            throw new EnrolmentException($"the Secret {writers} with the cluster key is missing; restore it, or "
                + $"delete the Secret {hosts} and the writers' volumes to create a new cluster");
        }

        var authority = writerSecret is null
            ? Authority.Create(Authority.SlotsDefault) : new Authority(ReadKey(writerSecret, writers));
        if (writerSecret is null)
        {
            var created = CreateSecret(writers);
            created["stringData"] = new JsonObject
            {
                ["token"] = JoinToken.Write(ClusterTokenCommands.FoundingToken(authority, addresses)),
                ["operator-token"] = authority.OperatorToken,
            };
            await api.WriteAsync(HttpMethod.Post, secrets, created, cancel);
        }

        var expiresAt = TimeProvider.System.GetUtcNow() + HostTokenLife;
        var renewed = hostSecret ?? CreateSecret(hosts);
        renewed["stringData"] = new JsonObject
        {
            ["token"] = JoinToken.Write(authority.CreateToken(addresses, false, expiresAt, [], lifetime: lifetime)),
        };
        if (hostSecret is null) await api.WriteAsync(HttpMethod.Post, secrets, renewed, cancel);
        else await api.WriteAsync(HttpMethod.Put, hostsPath, renewed, cancel);
        return $"{(writerSecret is null ? "Created" : "Kept")} the cluster key in the Secret {writers}.\n"
            + $"The host token in the Secret {hosts} expires at {expiresAt:u}.";
    }

    private static ClusterKey ReadKey(JsonObject secret, string name)
    {
        var token = Encoding.UTF8.GetString(Convert.FromBase64String($"{secret["data"]?["token"]}"));
        try
        {
            return JoinToken.Read(token).Key ?? throw new EnrolmentException("restore it from a backup");
        }
        catch (EnrolmentException invalid)
        {
            throw new EnrolmentException($"the token in the Secret {name} has no cluster key: {invalid.Message}");
        }
    }

    private static JsonObject CreateSecret(string name) => new()
    {
        ["apiVersion"] = "v1", ["kind"] = "Secret", ["metadata"] = new JsonObject { ["name"] = name },
    };

    private static KubernetesApi OpenApi()
    {
        try
        {
            return KubernetesApi.Open(new KubernetesClientOptions(), TimeProvider.System);
        }
        catch (ComponentException)
        {
            throw new EnrolmentException(
                "this command must run in a pod with a service account; elsewhere, use `weir cluster prepare`");
        }
    }
}
