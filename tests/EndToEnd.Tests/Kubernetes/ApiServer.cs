using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Kubernetes;

/// <summary>A real API server of Kubernetes with its etcd, on loopback.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    public const string Token = "a-token";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-kubernetes-").FullName;
    private readonly int _etcdPort = LoopbackPort.Pick();
    private readonly int _port = LoopbackPort.Pick();
    private readonly StringBuilder _log = new();
    private readonly List<Process> _processes = [];
    private readonly HttpClient _client;

    private ApiServer()
    {
        _client = new HttpClient(new SocketsHttpHandler
        {
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
        })
        {
            BaseAddress = new Uri($"https://127.0.0.1:{_port}/"),
        };
        _client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Token);
    }

    public Uri Address => _client.BaseAddress!;

    /// <summary>Vouches for the server.</summary>
    public string AuthorityPath => Path.Combine(_folder, "certificates", "apiserver.crt");

    public static async Task<ApiServer> StartAsync()
    {
        var server = new ApiServer();
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync(Path.Combine(server._folder, "key.pem"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(
            Path.Combine(server._folder, "tokens.csv"), $"{Token},admin,1,\"system:masters\"\n");
        server.StartEtcd();
        server.StartApi();
        await server.ReadyAsync();
        return server;
    }

    /// <param name="path">Of the collection.</param>
    public async Task CreateAsync(string path, string json)
    {
        using var content = new StringContent(json, Encoding.UTF8, "application/json");
        using var answer = await _client.PostAsync(path, content);
        Assert.True(answer.IsSuccessStatusCode, $"POST {path}: {await answer.Content.ReadAsStringAsync()}");
    }

    /// <summary>Creates the namespaces, accounts, roles and bindings of a manifest.</summary>
    /// <param name="namespace">Of those that are in one.</param>
    public async Task GrantAsync(string manifest, string @namespace)
    {
        const string Rbac = "apis/rbac.authorization.k8s.io/v1";
        foreach (var document in manifest.Split("\n---\n"))
        {
            var kind = document.Split('\n').Single(line => line.StartsWith("kind: ", StringComparison.Ordinal))[6..];
            var path = kind switch
            {
                "Namespace" => "api/v1",
                "ServiceAccount" => $"api/v1/namespaces/{@namespace}",
                "Role" or "RoleBinding" => $"{Rbac}/namespaces/{@namespace}",
                "ClusterRole" or "ClusterRoleBinding" => Rbac,
                _ => null,
            };
            if (path is null) continue;
            using var content = new StringContent(document, Encoding.UTF8, "application/yaml");
            using var answer = await _client.PostAsync(
                $"{path}/{kind.ToLowerInvariant()}s?fieldValidation=Strict", content);
            Assert.True(answer.IsSuccessStatusCode, $"{kind}: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    /// <summary>What a kubelet would give to a pod of that account.</summary>
    public async Task<string> TokenOfAsync(string @namespace, string account)
    {
        using var content = new StringContent("""{"spec":{}}""", Encoding.UTF8, "application/json");
        using var answer = await _client.PostAsync(
            $"api/v1/namespaces/{@namespace}/serviceaccounts/{account}/token", content);
        return (string)JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["status"]!["token"]!;
    }

    /// <summary>A text of the metadata of an object, such as its <c>uid</c>.</summary>
    public async Task<string> MetadataOfAsync(string path, string field) =>
        (string)JsonNode.Parse(await _client.GetStringAsync(path))!["metadata"]![field]!;

    /// <summary>Adds a kind of objects, and waits until there can be some.</summary>
    public async Task DefineAsync(string group, string version, string kind, string resource)
    {
        await CreateAsync("apis/apiextensions.k8s.io/v1/customresourcedefinitions", $$$"""
            {"metadata":{"name":"{{{resource}}}.{{{group}}}"},"spec":{"group":"{{{group}}}","scope":"Namespaced",
            "names":{"kind":"{{{kind}}}","plural":"{{{resource}}}"},
            "versions":[{"name":"{{{version}}}","served":true,"storage":true,"schema":{"openAPIV3Schema":
            {"type":"object","x-kubernetes-preserve-unknown-fields":true} } }]} }
            """);
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            using var answer = await _client.GetAsync($"apis/{group}/{version}/{resource}", late.Token);
            if (answer.IsSuccessStatusCode) return;
            await Task.Delay(100, late.Token);
        }
    }

    /// <summary>Says how an object is, as a kubelet does.</summary>
    public Task SetStatusAsync(string path, string json) => ChangeAsync($"{path}/status", json);

    /// <param name="json">Is merged into the object.</param>
    public async Task ChangeAsync(string path, string json)
    {
        using var content = new StringContent(json, Encoding.UTF8, "application/merge-patch+json");
        using var answer = await _client.PatchAsync(path, content);
        Assert.True(answer.IsSuccessStatusCode, $"PATCH {path}: {await answer.Content.ReadAsStringAsync()}");
    }

    public async Task DeleteAsync(string path)
    {
        using var answer = await _client.DeleteAsync($"{path}?gracePeriodSeconds=0");
        Assert.True(answer.IsSuccessStatusCode, $"DELETE {path}: {await answer.Content.ReadAsStringAsync()}");
    }

    /// <summary>SIGKILL, and a start with what etcd has.</summary>
    public async Task RestartAsync()
    {
        _processes[^1].Kill();
        await _processes[^1].WaitForExitAsync();
        StartApi();
        await ReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        foreach (var process in _processes.AsEnumerable().Reverse())
        {
            if (!process.HasExited) process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private void StartEtcd() => Start("etcd",
        "--data-dir", Path.Combine(_folder, "etcd"), "--listen-client-urls", $"http://127.0.0.1:{_etcdPort}",
        "--advertise-client-urls", $"http://127.0.0.1:{_etcdPort}",
        "--listen-peer-urls", $"http://127.0.0.1:{LoopbackPort.Pick()}", "--unsafe-no-fsync", "--log-level", "error");

    private void StartApi() => Start("kube-apiserver",
        "--etcd-servers", $"http://127.0.0.1:{_etcdPort}", "--bind-address", "127.0.0.1", "--secure-port", $"{_port}",
        "--cert-dir", Path.Combine(_folder, "certificates"), "--token-auth-file", Path.Combine(_folder, "tokens.csv"),
        "--authorization-mode", "RBAC", "--service-cluster-ip-range", "10.1.0.0/24",
        "--service-account-issuer", "https://kubernetes.default.svc",
        "--service-account-key-file", Path.Combine(_folder, "key.pem"),
        "--service-account-signing-key-file", Path.Combine(_folder, "key.pem"),
        "--disable-admission-plugins", "ServiceAccount", "--endpoint-reconciler-type", "none");

    private void Start(string program, params string[] arguments)
    {
        var process = new Process
        {
            StartInfo = new ProcessStartInfo(NeedsAttribute.FindProgram(program)!, arguments)
            {
                RedirectStandardError = true, RedirectStandardOutput = true,
            },
        };
        process.ErrorDataReceived += (_, line) => Note(line.Data);
        process.OutputDataReceived += (_, line) => Note(line.Data);
        process.Start();
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        _processes.Add(process);
    }

    private void Note(string? line)
    {
        lock (_log) _log.AppendLine(line);
    }

    private async Task ReadyAsync()
    {
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                using var answer = await _client.GetAsync("api/v1/namespaces/default", late.Token);
                if (answer.IsSuccessStatusCode) return;
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }

            string said;
            lock (_log) said = _log.ToString();
            Assert.False(late.IsCancellationRequested || _processes[^1].HasExited, $"no API server:\n{said}");
            await Task.Delay(200, CancellationToken.None);
        }
    }
}
