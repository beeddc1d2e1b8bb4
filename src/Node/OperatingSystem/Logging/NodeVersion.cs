using System.Reflection;

namespace Weir.Node.OperatingSystem.Logging;

/// <summary>The version that this binary was built as.</summary>
internal static class NodeVersion
{
    /// <summary>The version as <c>--version</c> prints it, such as <c>1.2.3+ea176ce</c>. It has no suffix if the build
    /// knew no commit.</summary>
    public static string Text { get; } =
        typeof(NodeVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary>The version without the commit, such as <c>1.2.3</c>, for comparisons.</summary>
    public static string Number { get; } = Text.Split('+')[0];
}
