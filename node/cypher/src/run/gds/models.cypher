// [Graph algorithms: pipelines and models]

// READ gds.pipeline.list(pipelineName = null :: STRING) ::
//   (pipelineInfo :: MAP, pipelineName :: STRING, pipelineType :: STRING, creationTime :: ZONED DATETIME)
// Returns no rows, because KotobaDB has no pipelines.
CALL apoc.util.validate(coalesce(trim(pipelineName) = '', false), '`pipelineName` can not be null or blank', [])
UNWIND [] AS row
RETURN row AS pipelineInfo, pipelineName, row AS pipelineType, row AS creationTime

// READ gds.pipeline.exists(pipelineName :: STRING) ::
//   (pipelineName :: STRING, pipelineType :: STRING, exists :: BOOLEAN)
// Tells that the pipeline does not exist.
CALL apoc.util.validate(coalesce(trim(pipelineName), '') = '', '`pipelineName` can not be null or blank', [])
RETURN pipelineName, 'n/a' AS pipelineType, false AS exists

// READ gds.pipeline.drop(pipelineName :: STRING, failIfMissing = true :: BOOLEAN) ::
//   (pipelineInfo :: MAP, pipelineName :: STRING, pipelineType :: STRING, creationTime :: ZONED DATETIME)
// Fails because the pipeline does not exist, or returns no rows if `failIfMissing` is false.
CALL apoc.util.validate(coalesce(trim(pipelineName), '') = '', '`pipelineName` can not be null or blank', [])
CALL apoc.util.validate(coalesce(failIfMissing, true), 'Pipeline with name `%s` does not exist.', [pipelineName])
UNWIND [] AS row
RETURN row AS pipelineInfo, pipelineName, row AS pipelineType, row AS creationTime

// READ gds.model.list(modelName = null :: STRING) ::
//   (modelName :: STRING, modelType :: STRING, modelInfo :: MAP, creationTime :: ZONED DATETIME, trainConfig :: MAP,
//   graphSchema :: MAP, loaded :: BOOLEAN, stored :: BOOLEAN, published :: BOOLEAN)
// Returns no rows, because KotobaDB has no models.
CALL apoc.util.validate(coalesce(trim(modelName) = '', false), '`modelName` can not be null or blank', [])
UNWIND [] AS row
RETURN modelName, row AS modelType, row AS modelInfo, row AS creationTime, row AS trainConfig, row AS graphSchema,
  row AS loaded, row AS stored, row AS published

// READ gds.model.exists(modelName :: STRING) ::
//   (modelName :: STRING, modelType :: STRING, exists :: BOOLEAN)
// Tells that the model does not exist.
CALL apoc.util.validate(coalesce(trim(modelName), '') = '', '`modelName` can not be null or blank', [])
RETURN modelName, 'n/a' AS modelType, false AS exists

// READ gds.model.drop(modelName :: STRING, failIfMissing = true :: BOOLEAN) ::
//   (modelName :: STRING, modelType :: STRING, modelInfo :: MAP, creationTime :: ZONED DATETIME, trainConfig :: MAP,
//   graphSchema :: MAP, loaded :: BOOLEAN, stored :: BOOLEAN, published :: BOOLEAN)
// Fails because the model does not exist, or returns no rows if `failIfMissing` is false.
CALL apoc.util.validate(coalesce(trim(modelName), '') = '', '`modelName` can not be null or blank', [])
CALL apoc.util.validate(coalesce(failIfMissing, true), 'Model with name `%s` does not exist.', [modelName])
UNWIND [] AS row
RETURN modelName, row AS modelType, row AS modelInfo, row AS creationTime, row AS trainConfig, row AS graphSchema,
  row AS loaded, row AS stored, row AS published

// READ gds.beta.model.list(modelName = null :: STRING) ::
//   (modelInfo :: MAP, trainConfig :: MAP, graphSchema :: MAP, loaded :: BOOLEAN, stored :: BOOLEAN,
//   creationTime :: ZONED DATETIME, shared :: BOOLEAN)
// Does the same as `gds.model.list`, with the outputs of an older version.
CALL gds.model.list(modelName)
YIELD modelInfo, trainConfig, graphSchema, loaded, stored, creationTime, published
RETURN modelInfo, trainConfig, graphSchema, loaded, stored, creationTime, published AS shared

// READ gds.beta.model.drop(modelName :: STRING, failIfMissing = true :: BOOLEAN) ::
//   (modelInfo :: MAP, trainConfig :: MAP, graphSchema :: MAP, loaded :: BOOLEAN, stored :: BOOLEAN,
//   creationTime :: ZONED DATETIME, shared :: BOOLEAN)
// Does the same as `gds.model.drop`, with the outputs of an older version.
CALL gds.model.drop(modelName, failIfMissing)
YIELD modelInfo, trainConfig, graphSchema, loaded, stored, creationTime, published
RETURN modelInfo, trainConfig, graphSchema, loaded, stored, creationTime, published AS shared
