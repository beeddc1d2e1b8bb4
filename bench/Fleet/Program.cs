using Weir.Bench.Fleet;

// Weir.Fleet WEIR SCENARIO [--beside WEIR] [--hosts N] [--lines N] [--seconds N] [--every N] [--rate N] [--tenants N]
// Runs a fleet of Weir processes on loopback, and prints the figures of one scenario: bench/results/fleet.md.
var scenarios = new Dictionary<string, Func<Setup, Task>>
{
    ["cost"] = CostScenario.RunAsync,
    ["compare"] = CompareScenario.RunAsync,
    ["slow-link"] = SlowLinkScenario.RunAsync,
    ["tenant"] = TenantScenario.RunAsync,
    ["credentials"] = CredentialsScenario.RunAsync,
    ["crowd"] = CrowdScenario.RunAsync,
    ["alerts"] = AlertScenario.RunAsync,
    ["services"] = ServicesScenario.RunAsync,
    ["idle"] = IdleScenario.RunAsync,
    ["refused"] = RefusedScenario.RunAsync,
};
if (args is not [var binary, var name, ..] || !File.Exists(binary) || !scenarios.TryGetValue(name, out var run))
{
    Console.Error.WriteLine(
        $"fleet: give the weir binary, then one of {string.Join(", ", scenarios.Keys)}; bench/fleet builds the binary");
    return 2;
}

var folder = Directory.CreateTempSubdirectory("weir-fleet-").FullName;
try
{
    await run(new Setup(Path.GetFullPath(binary), folder, args));
    return 0;
}
catch (Exception failure) when (failure is ArgumentException or InvalidDataException or TimeoutException)
{
    Console.Error.WriteLine($"fleet: {failure.Message}");
    return 1;
}
finally
{
    Directory.Delete(folder, recursive: true);
}
