package arrowio

// The metadata of Arrow files consists of flatbuffers. These are the slots of the fields that are read: see Arrow's format/Schema.fbs,
// Message.fbs and File.fbs. Package arrowmeta has those of messages and batches.
const (
	slotFooterVersion      = 4
	slotFooterSchema       = 6
	slotFooterDictionaries = 8
	slotFooterBatches      = 10

	slotSchemaEndianness = 4
	slotSchemaFields     = 6

	slotFieldName       = 4
	slotFieldNullable   = 6
	slotFieldKind       = 8
	slotFieldType       = 10
	slotFieldDictionary = 12
	slotFieldChildren   = 14

	slotEncodingID    = 4
	slotEncodingIndex = 6

	slotDictionaryID    = 4
	slotDictionaryData  = 6
	slotDictionaryDelta = 8

	slotCompressionCodec = 4
)
