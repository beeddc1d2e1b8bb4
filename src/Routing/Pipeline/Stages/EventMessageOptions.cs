using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>The arguments that the stages which parse a Windows event's message share.</summary>
public abstract record EventMessageOptions : IStageOptions, IValidated
{
    /// <summary>Extracted value with the message.</summary>
    [Argument("source")]
    public string Source { get; init; } = "message";

    /// <summary>
    /// Whether names that are not valid as labels are skipped. Otherwise invalid characters become underscores.
    /// </summary>
    [Argument("drop_invalid_labels")]
    public bool DropInvalidLabels { get; init; }

    /// <summary>Whether a field replaces an existing extracted value of the same name. Otherwise the field's name gets
    /// the suffix <c>_extracted</c>.</summary>
    [Argument("overwrite_existing")]
    public bool OverwriteExisting { get; init; }

    /// <inheritdoc/>
    public abstract void Validate(OptionProblems problems);

    /// <inheritdoc/>
    public abstract Stage Compile(StageCompiler compiler);
}
