using System.Reflection;
using Weir.Support;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Weir.Node.Tests;

/// <summary>xunit, which skips the tests whose <see cref="NeedsAttribute"/> is not met. The project file names it.
/// </summary>
public class SkippingFramework(IMessageSink messages) : XunitTestFramework(messages)
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink messages)
        : XunitTestFrameworkDiscoverer(assembly, sources, messages)
    {
        protected override bool FindTestsForMethod(
            ITestMethod testMethod, bool includeSourceInformation, IMessageBus messageBus,
            ITestFrameworkDiscoveryOptions discoveryOptions)
        {
            if (FindSkipReason(testMethod) is not { } reason)
                return base.FindTestsForMethod(testMethod, includeSourceInformation, messageBus, discoveryOptions);
            var skipped = new XunitSkippedDataRowTestCase(
                DiagnosticMessageSink, discoveryOptions.MethodDisplayOrDefault(),
                discoveryOptions.MethodDisplayOptionsOrDefault(), testMethod, reason);
            return ReportDiscoveredTestCase(skipped, includeSourceInformation, messageBus);
        }

        private static string? FindSkipReason(ITestMethod test)
        {
            if (test.Method is not IReflectionMethodInfo { MethodInfo: var method }
                || !method.IsDefined(typeof(FactAttribute))) return null;
            return method.ReflectedType!.GetCustomAttribute<NeedsAttribute>()?.SkipReason
                ?? method.GetCustomAttribute<NeedsAttribute>()?.SkipReason;
        }
    }
}
