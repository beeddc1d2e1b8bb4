using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Calls every route and gRPC method of a running writer with every role.</summary>
public sealed class AccessTableTests(ITestOutputHelper output)
{
    private const string NodeToken = "the-token-of-this-node";

    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);

    [Fact]
    public async Task The_table_has_every_route_and_method()
    {
        await using var application = WebApplication.CreateSlimBuilder().Build();
        // Mapping only creates delegates, so the parts need no dependencies. weir serve-config has no roles.
        foreach (var type in typeof(IAdminRoutes).Assembly.GetTypes().Where(type => type is
            { IsAbstract: false, Namespace: not "Weir.Node.Fleet.RemoteConfig.Server" }
            && type.IsAssignableTo(typeof(IAdminRoutes))))
            ((IAdminRoutes)RuntimeHelpers.GetUninitializedObject(type)).Map(application);

        var mapped = ((IEndpointRouteBuilder)application).DataSources.SelectMany(source => source.Endpoints)
            .Cast<RouteEndpoint>().SelectMany(route =>
                (route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [""])
                    .Select(method => $"{method} {route.RoutePattern.RawText}")).ToHashSet();
        var methods = typeof(Hello).Assembly.GetTypes().Where(type => type is { IsAbstract: true, IsSealed: true })
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null)).OfType<ServiceDescriptor>()
            .SelectMany(service => service.Methods.Select(method => $"{service.Name}/{method.Name}"));

        mapped.SymmetricExceptWith(AccessTable.Routes.Select(row => $"{row.Method} {row.Pattern}"));
        Assert.True(mapped.Count == 0, $"add to, or remove from, AccessTable:\n{string.Join('\n', mapped)}");
        Assert.Equal(methods.Order(), AccessTable.Calls.Select(row => row.Method).Order());
    }

    [Fact]
    [Needs(Need.Namespaces)]
    public Task Each_role_reaches_what_the_table_allows_and_nothing_else() => TrialFleet.TryAsync(output, CallAllAsync);

    [Fact]
    [Needs(Need.Namespaces, Need.Curl)]
    public Task Another_local_user_reaches_what_the_table_allows_and_nothing_else() =>
        TrialFleet.TryAsync(output, CallAllAsStrangerAsync);

    private static async Task CallAllAsStrangerAsync(TrialFleet fleet)
    {
        var writer = await fleet.AddWriterAsync();
        writer.Flags.Add("--store.enabled");
        await writer.StartAsync("cluster", "create");
        var operatorToken = (await writer.ClusterAsync("token", "--operator")).Expect(0);
        var readerToken = (await writer.ClusterAsync("token", "--name=reader", "--reader")).Expect(0);
        var wrong = new List<string>();

        foreach (var (method, pattern, allowed) in AccessTable.Routes)
        {
            if (await IsAllowedAsync(method, Regex.Replace(pattern, "{.*?}", "0")) != allowed.HasFlag(Roles.Stranger))
                wrong.Add($"{method} {pattern}");
        }

        Assert.True(wrong.Count == 0, $"these differ from the table:\n{string.Join('\n', wrong)}");
        Assert.True(await IsAllowedAsync("GET", "/api/v1/components", user: 0));
        Assert.True(await IsAllowedAsync("GET", "/api/v1/components", operatorToken));
        Assert.True(await IsAllowedAsync("GET", "/api/v1/nodes", readerToken));
        Assert.False(await IsAllowedAsync("GET", "/api/v1/components", readerToken));
        Assert.False(await IsAllowedAsync("GET", "/api/v1/components", operatorToken[..^8]));

        async Task<bool> IsAllowedAsync(string method, string path, string token = "", int user = 12346)
        {
            string[] verb = method == "HEAD" ? ["-I"] : ["-X", method.Length > 0 ? method : "POST"];
            var answer = await Machine.RunAsync(
            [
                .. writer.Machine.Prefix, "setpriv", $"--reuid={user}", $"--regid={user}", "--clear-groups", "curl",
                "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "-H", $"X-Weir-Token: {token}",
                .. verb, $"127.0.0.1:{writer.Port}{path}",
            ]);
            return answer.Expect(0) is not ("401" or "403" or "429");
        }
    }

    private static async Task CallAllAsync(TrialFleet fleet)
    {
        var (writer, port) = (await fleet.AddWriterAsync(), LoopbackPort.Pick());
        writer.Machine.LetIn(port);
        writer.Flags.AddRange([$"--cluster.listen-addr=127.0.0.1:{port}", "--store.enabled"]);
        writer.Variables.Add($"WEIR_TOKEN={NodeToken}");
        await writer.StartAsync("cluster", "create");
        var callers = await CreateCallersAsync(fleet, writer);
        var trust = Trust.Of(Membership.Read(writer.Storage)!.Stored);
        using var admin = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{writer.Port}") };
        var wrong = new List<string>();

        foreach (var (role, token, member) in callers)
        {
            using var channel = new WriterChannel($"127.0.0.1:{port}", trust, member?.CreateCallerContext());
            foreach (var (method, pattern, allowed) in AccessTable.Routes)
            {
                var path = Regex.Replace(pattern, "{.*?}", "0");
                // Certificates mean nothing here, and a public route may reject a token that is known to be revoked.
                if (member is null && !(role == Roles.InvalidToken && allowed.HasFlag(Roles.Anonymous))
                    && await IsAllowedAsync(admin, method, path, token) != allowed.HasFlag(role))
                    wrong.Add($"{role}: {method} {pattern}");
                // The port for hosts needs both a certificate and a token, and no caller here has both.
                if (await IsAllowedAsync(channel.Http, method, $"/operator{path}", token))
                    wrong.Add($"{role}: {method} /operator{pattern}");
            }

            foreach (var (method, allowed) in AccessTable.Calls)
            {
                if (await IsAllowedAsync(channel, method, token) != allowed.HasFlag(role))
                    wrong.Add($"{role}: {method}");
            }
        }

        Assert.True(wrong.Count == 0, $"these differ from the table:\n{string.Join('\n', wrong)}");
    }

    private static async Task<List<(Roles Role, string Token, Membership? Member)>> CreateCallersAsync(
        TrialFleet fleet, FleetNode writer)
    {
        var join = await CreateAsync();
        List<(Roles, string, Membership?)> rotatedOut =
        [
            (Roles.InvalidToken, join, null),
            (Roles.InvalidToken, await CreateAsync("--writer"), null),
            (Roles.InvalidToken, await CreateAsync("--operator"), null),
            (Roles.InvalidToken, await CreateAsync("--name=reader", "--reader"), null),
            (Roles.RotatedOut, "", await EnrolAsync("old")),
            (Roles.RotatedOut, "", Membership.Read(writer.Storage)),
        ];
        (await writer.ClusterAsync("rotate", "--yes")).Expect(0);
        (await writer.ClusterAsync("rotate", "--finish", "--force")).Expect(0);
        (var reader, join) = (await CreateAsync("--name=reader", "--reader"), await CreateAsync("--name=hosts"));
        List<(Roles, string, Membership?)> callers =
        [
            .. rotatedOut,
            (Roles.InvalidToken, await CreateAsync("--name=expired", "--operator", "--expires=1ms"), null),
            (Roles.InvalidToken, await CreateAsync("--name=revoked", "--operator"), null),
            (Roles.InvalidToken, await CreateAsync("--name=revoked-hosts"), null),
            (Roles.InvalidToken, reader.Replace("reader", "operator", StringComparison.Ordinal), null),
            (Roles.Anonymous, "", null),
            (Roles.NodeToken, NodeToken, null),
            (Roles.Operator, await CreateAsync("--operator"), null),
            (Roles.Operator, await CreateAsync("--name=operator", "--operator"), null),
            (Roles.Reader, reader, null),
            (Roles.TenantReader, await CreateAsync("--name=team", "--reader", "--tenant=t1"), null),
            (Roles.JoinToken, join, null),
            (Roles.JoinToken, await CreateAsync("--name=writers", "--writer"), null),
            (Roles.Host, "", await EnrolAsync("host")),
            (Roles.RevokedHost, "", await EnrolAsync("gone")),
            (Roles.Writer, "", Membership.Read(writer.Storage)),
        ];
        foreach (var command in (string[])["tokens revoke revoked", "tokens revoke revoked-hosts", "revoke gone"])
            (await Machine.RunAsync(writer.Asking(NodeToken, ["cluster", .. command.Split(' ')]))).Expect(0);
        return callers;

        async Task<string> CreateAsync(params string[] flags) =>
            (await writer.ClusterAsync(["token", .. flags])).Expect(0);

        async Task<Membership> EnrolAsync(string name)
        {
            var member = Membership.Create(Path.Combine(fleet.Folder, name));
            await Enroller.EnrolAsync(member, JoinToken.Read(join), name, TimeProvider.System, CancellationToken.None);
            return member;
        }
    }

    private static async Task<bool> IsAllowedAsync(HttpClient client, string method, string path, string token)
    {
        using var request = new HttpRequestMessage(
            method.Length > 0 ? new HttpMethod(method) : HttpMethod.Post, $"{path}?source=store")
        {
            Version = HttpVersion.Version20,
        };
        if (token.Length > 0) request.Headers.Authorization = new("Bearer", token);
        using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        // Refusals are rate-limited.
        return answer.StatusCode
            is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden or HttpStatusCode.TooManyRequests);
    }

    /// <summary>Sends an enrolment, or else an empty message. A caller that is admitted gets a certificate, an answer,
    /// or an error about that message.</summary>
    private static async Task<bool> IsAllowedAsync(WriterChannel channel, string name, string token)
    {
        var parts = name.Split('/');
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var enrolment = new EnrolmentRequest
        {
            Protocol = OfferLimits.Protocol,
            Name = "caller",
            PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()),
            Token = token.StartsWith(JoinToken.Prefix, StringComparison.Ordinal) ? JoinToken.Read(token) : null,
        };
        using var call = channel.Grpc.CreateCallInvoker().AsyncServerStreamingCall(
            new Method<byte[], byte[]>(MethodType.ServerStreaming, $"weir.fleet.v1.{parts[0]}", parts[1], Bytes, Bytes),
            null, new CallOptions(new Metadata { { "authorization", $"Bearer {token}".Trim() } }),
            parts[1] switch
            {
                "Enrol" => enrolment.ToByteArray(),
                "Introduce" => new Introduction { Id = "0", Address = channel.Grpc.Target }.ToByteArray(),
                _ => Array.Empty<byte>(),
            });
        try
        {
            var answer = await call.ResponseStream.MoveNext() ? call.ResponseStream.Current : [];
            if (parts[1] == "Enrol") return !EnrolmentAnswer.Parser.ParseFrom(answer).Certificate.IsEmpty;
            var refusal = parts[1] switch
            {
                "Offer" => WriterMessage.Parser.ParseFrom(answer).Refusal,
                "Attend" => LinkMessage.Parser.ParseFrom(answer).Refusal,
                "Leave" or "Probe" or "ReportFailedStart" => Refusal.Parser.ParseFrom(answer),
                _ => null,
            };
            return refusal?.Reason is not ("foreign_certificate" or "revoked" or "foreign_token" or "revoked_token"
                or "rotated_key" or "rotated_token");
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            return false;
        }
    }
}
