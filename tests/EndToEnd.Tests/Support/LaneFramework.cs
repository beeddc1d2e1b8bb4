using System.Globalization;
using System.Reflection;
using Weir.Node.Tests;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>xunit, which runs test classes in up to WEIR_LANES <see cref="Lanes"/>, by default in one. The project file
/// names it.</summary>
public sealed class LaneFramework(IMessageSink messages) : SkippingFramework(messages)
{
    /// <summary>These start first, so that none of them runs alone at the end. The soak is long in a long run.
    /// </summary>
    private static readonly string[] Longest =
    [
        ".SoakTests", Docker.EngineCollection.Name, ".ConfigRolloutTests", ".WriterRecoveryTests", ".FleetChaosTests",
        ".RolloutControlTests", ".RolloutOutcomeTests", ".ShadowTests", ".Docker20Tests", ".Docker26Tests",
        ".PodmanTests", ".ComposeExampleTests", ".BehaviourTests", ".OldLinesTests", ".ReplacementImageTests",
    ];

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName assembly, ISourceInformationProvider sources, IMessageSink messages)
        : XunitTestFrameworkExecutor(assembly, sources, messages)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions)
        {
            using var runner = new Runner(
                TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink diagnostics, IMessageSink results,
        ITestFrameworkExecutionOptions options)
        : XunitTestAssemblyRunner(assembly, cases, diagnostics, results, options)
    {
        private const int ThreadsPerLane = 4;

        protected override async Task<RunSummary> RunTestCollectionsAsync(
            IMessageBus messageBus, CancellationTokenSource cancellationTokenSource)
        {
            var given = Environment.GetEnvironmentVariable("WEIR_LANES");
            var lanes = int.TryParse(given, CultureInfo.InvariantCulture, out var number) ? Math.Max(1, number) : 1;
            // A test that blocks a thread must not delay the answers of another test's endpoint.
            ThreadPool.SetMinThreads(Environment.ProcessorCount + (lanes * ThreadsPerLane), 1);
            var jobs = OrderTestCollections().OrderBy(collection => Rank(collection.Item1.DisplayName))
                .Select(collection => new Func<Task<RunSummary>>(() => Task.Run(() =>
                    RunTestCollectionAsync(messageBus, collection.Item1, collection.Item2, cancellationTokenSource))));

            var total = new RunSummary();
            foreach (var summary in await new Lanes(lanes, Lanes.MeasureLoadAsync).RunAsync(jobs))
                total.Aggregate(summary);
            await SharedBroker.StopAsync();
            await Chromium.StopAllAsync();
            return total;
        }

        /// <summary>After the longest come the other fleets, and last the many short tests.</summary>
        private static int Rank(string collection)
        {
            var rank = Array.FindIndex(Longest, name => collection.EndsWith(name, StringComparison.Ordinal));
            if (rank >= 0) return rank;
            var hasFleet = collection.Contains(".Writers.", StringComparison.Ordinal)
                || collection.Contains(".Fleet.", StringComparison.Ordinal);
            return hasFleet ? Longest.Length : Longest.Length + 1;
        }
    }
}
