package plan

const MaxType, MaxSides, MaxNodes, MaxInputs, MaxGiven, MaxPatterns = maxType, maxSides, maxNodes, maxInputs, maxGiven, maxPatterns
