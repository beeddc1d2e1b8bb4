using System.Reflection;

namespace Weir.Node.Platform.Logging;

/// <summary>The version that this binary was built as.</summary>
internal static class NodeVersion
{
    /// <summary><c>0.2.0+ea176ce</c>, as <c>--version</c> prints it. The number alone where the build knew no
    /// commit.</summary>
    public static string Text { get; } =
        typeof(NodeVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary><c>0.2.0</c>, for those who compare it.</summary>
    public static string Number { get; } = Text.Split('+')[0];
}
