using Weir.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Debian's PostgreSQL, with a folder and a port of its own.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    public const string Password = "of-the-database";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-postgres-").FullName;
    private bool _runs;

    public int Port { get; } = LoopbackPort.Pick();

    public string Url => $"postgres://weir:{Password}@127.0.0.1:{Port}/postgres";

    public static async Task<PostgresServer> StartAsync()
    {
        var server = new PostgresServer();
        var secret = Path.Combine(server._folder, "password");
        await File.WriteAllTextAsync(secret, Password);
        (await Machine.RunAsync("chown", "-R", "postgres", server._folder)).Expect(0);
        await server.RunAsync("initdb", "--no-sync", "-U", "weir", "-A", "scram-sha-256", "--pwfile", secret);
        await server.ReturnAsync();
        return server;
    }

    public async Task ReturnAsync()
    {
        await RunAsync("pg_ctl", "start", "-l", $"{_folder}/log", "-o", $"-p {Port} -h 127.0.0.1 -k {_folder}");
        _runs = true;
    }

    public async Task LeaveAsync()
    {
        if (_runs) await RunAsync("pg_ctl", "stop", "-m", "immediate");
        _runs = false;
    }

    public async ValueTask DisposeAsync()
    {
        await LeaveAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>It refuses to run as root.</summary>
    private async Task RunAsync(string program, params string[] arguments)
    {
        var version = Directory.GetDirectories("/usr/lib/postgresql").Max(StringComparer.Ordinal);
        (await Machine.RunAsync([
            "setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "env", "-C", _folder, "LC_ALL=C",
            $"{version}/bin/{program}", "-D", $"{_folder}/data", .. arguments])).Expect(0);
    }
}
