using System.Text;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>The memory of one writer that pushes for many tenants, each with its own password. Every host has lines
/// of every tenant, and the endpoint checks the password of each push.</summary>
internal static class CredentialsScenario
{
    private const int RoundLines = 10;

    private static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(Setup setup)
    {
        var (tenants, hosts) = (setup.GetNumber("--tenants", 1000), setup.GetNumber("--hosts", 2));
        var (list, log) = (Path.Combine(setup.Folder, "tenants.yaml"), Path.Combine(setup.Folder, "tenants.log"));
        string[] ids = [.. Enumerable.Range(0, tenants).Select(i => $"t{i}")];
        var (generation, lines, foreign) = (0, 0L, 0);
        await File.WriteAllTextAsync(log, "");
        await WritePasswordsAsync();
        await using var sink = new Sink(long.MaxValue) { Authorize = IsAuthorized };
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, $$"""
            loki.write "bench" {
                endpoint {
                    url          = "{{await sink.StartAsync()}}"
                    tenants_file = "{{list}}"
                }
            }
            """);
        fleet.StartHosts(hosts, CompareScenario.CreateTenantSource(log));

        Console.WriteLine($"| {tenants:N0} tenants, {hosts} hosts | lines | pushes | peak MiB, writer | host |");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        await MeasureAsync("all tenants active");
        Interlocked.Increment(ref generation);
        await WritePasswordsAsync();
        await MeasureAsync("after all passwords changed");
        if (foreign > 0) throw new InvalidDataException($"{foreign} pushes had credentials of another tenant");

        Task WritePasswordsAsync() => File.WriteAllLinesAsync(
            list, ids.Select(id => $"- {{id: {id}, basic_auth: {{username: {id}, password: {id}-{generation}}}}}"));

        bool IsAuthorized(string tenant, string header)
        {
            var login = Encoding.UTF8.GetString(Convert.FromBase64String(header.Split(' ')[^1]));
            if (!login.StartsWith($"{tenant}:{tenant}-", StringComparison.Ordinal)) Interlocked.Increment(ref foreign);
            return login == $"{tenant}:{tenant}-{Volatile.Read(ref generation)}";
        }

        async Task MeasureAsync(string phase)
        {
            for (var left = setup.GetSeconds("--seconds", 30); left > TimeSpan.Zero; left -= RoundEvery)
            {
                await File.AppendAllLinesAsync(log, ids.SelectMany(
                    id => Enumerable.Range(0, RoundLines).Select(i => $"team={id} line={i} request={Guid.NewGuid()}")));
                lines += (long)tenants * RoundLines * hosts;
                await Task.Delay(RoundEvery);
            }

            await Setup.AwaitLinesAsync(sink, lines);
            Console.WriteLine($"| {phase} | {sink.Entries:N0} | {sink.Requests:N0} "
                + $"| {fleet.Writers[0].Cost.PeakMebibytes} | {fleet.Hosts[0].Cost.PeakMebibytes} |");
        }
    }
}
