using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Loading;

/// <summary>Where a body of statements stands, and so what may stand in it.</summary>
internal enum ModuleKind : byte
{
    /// <summary>The files that the node was started with.</summary>
    Configuration,

    /// <summary>The body of a <c>declare</c> block.</summary>
    Declaration,

    /// <summary>The files that an <c>import</c> block names: declarations only.</summary>
    Import,

    /// <summary>The <c>template</c> of a <c>foreach</c> block: sees what stands around it.</summary>
    Template,

    /// <summary>What a server gives to run beside the node's own files. Neither sees the other.</summary>
    Served,
}

/// <summary>The blocks of the language itself.</summary>
internal static class ModuleBlocks
{
    public const string Declare = "declare";
    public const string Argument = "argument";
    public const string Export = "export";
    public const string Foreach = "foreach";
    public const string Template = "template";
    public const string ImportString = "import.string";
    public const string ImportPrefix = "import.";
}

/// <summary><c>argument</c> declares an argument of a custom component.</summary>
internal sealed record ArgumentOptions
{
    /// <summary>Whether the argument can be left out.</summary>
    [Argument("optional")]
    public bool Optional { get; init; }

    /// <summary>Value of the argument when it is left out.</summary>
    [Argument("default")]
    public Value Default { get; init; } = NullValue.Instance;

    /// <summary>Description for readers.</summary>
    [Argument("comment")]
    public string Comment { get; init; } = "";
}

/// <summary><c>export</c> declares an export of a custom component.</summary>
internal sealed record ExportOptions
{
    /// <summary>Value of the export.</summary>
    [Argument("value", Required = true)]
    public Value Value { get; init; } = NullValue.Instance;
}

/// <summary><c>foreach</c> runs the components of its <c>template</c> block once for each item of a list.</summary>
internal sealed record ForeachOptions
{
    /// <summary>The list.</summary>
    [Argument("collection", Required = true)]
    public IReadOnlyList<Value> Collection { get; init; } = [];

    /// <summary>Name of the item in the template.</summary>
    [Argument("var", Required = true)]
    public string Variable { get; init; } = "";

    /// <summary>Field that identifies an item. When it is empty, the whole item does.</summary>
    [Argument("id")]
    public string Id { get; init; } = "";

    /// <summary>Whether text items are identified by a hash. Use it when they differ only in
    /// special characters.</summary>
    [Argument("hash_string_id")]
    public bool HashStringId { get; init; }

    /// <summary>Has no effect: the metrics of all components are exposed.</summary>
    [Argument("enable_metrics")]
    public bool EnableMetrics { get; init; }
}

/// <summary><c>import.string</c> imports custom components from a string, for example from the
/// content of <c>local.file</c>.</summary>
internal sealed record ImportStringOptions
{
    /// <summary>The declarations.</summary>
    [Argument("content", Required = true)]
    [ShownAs(OptionKind.Alloy)]
    public Secret Content { get; init; } = new("");
}

/// <summary>What an <c>import</c> block that runs as a component knows of its module.</summary>
/// <param name="Files">The files that together are the module.</param>
public sealed record ModuleExports(IReadOnlyList<SourceFile> Files);

/// <summary>What a block that asks a server for components has got.</summary>
/// <param name="File">It is a configuration without the blocks that configure the node.</param>
public sealed record ServedConfiguration(SourceFile File);
