// Package pathtemplate matches paths with the templates of endpoints, such as /notes/{id}:archive
// (CCF: src/endpoints/endpoint_registry.cpp).
//
// {name} stands for one or more characters other than "/". If another parameter follows in the
// same segment, the value ends before the first character that follows the brace.
package pathtemplate
