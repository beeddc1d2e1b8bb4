using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Loading;

/// <summary>The context of a body of statements, which determines the statements that it may contain.</summary>
internal enum ModuleKind : byte
{
    /// <summary>The files that the node was started with.</summary>
    Configuration,

    /// <summary>The body of a <c>declare</c> block.</summary>
    Declaration,

    /// <summary>The files that an <c>import</c> block names. They may contain only <c>declare</c> and <c>import</c>
    /// blocks.</summary>
    Import,

    /// <summary>The <c>template</c> of a <c>foreach</c> block. It can refer to the enclosing module.</summary>
    Template,

    /// <summary>A configuration from a server, which runs beside the node's own files. Neither can refer to the
    /// other.</summary>
    Served,
}

/// <summary>The names of the blocks that are built into the language.</summary>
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

/// <summary>The exports of an <c>import</c> block that runs as a component: the files that it has loaded.</summary>
/// <param name="Files">The files that make up the module.</param>
public sealed record ModuleExports(IReadOnlyList<SourceFile> Files);

/// <summary>The exports of a block that fetches components from a server.</summary>
/// <param name="File">The fetched configuration. It may not contain blocks that configure the node.</param>
public sealed record ServedConfiguration(SourceFile File);
